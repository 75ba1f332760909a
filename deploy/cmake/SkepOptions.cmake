# Compiler and linker flags of all targets.
add_library(skep_options INTERFACE)
target_include_directories(skep_options INTERFACE "${PROJECT_SOURCE_DIR}" "${PROJECT_SOURCE_DIR}/client/include")
# Options structs are filled with designated initialisers: what is not named keeps its default.
target_compile_options(skep_options INTERFACE -Wall -Wextra -Wno-missing-field-initializers)
if(CMAKE_CXX_COMPILER_ID MATCHES "Clang")
  target_compile_options(skep_options INTERFACE -Wthread-safety)
else()
  # GCC takes the files of a unity batch for headers.
  target_compile_options(skep_options INTERFACE -Wno-subobject-linkage)
  # No garbage collection below 1 GiB, which saves a sixth of the compile time.
  add_compile_options(--param=ggc-min-heapsize=1048576)
endif()
# A build must not stop at a warning that only another compiler knows.
if(NOT CMAKE_CXX_COMPILER_ID MATCHES "Clang" OR NOT CMAKE_CXX_COMPILER_VERSION MATCHES "^14\\.")
  set(CMAKE_COMPILE_WARNING_AS_ERROR OFF)
  add_compile_options(-Wno-deprecated-declarations)  # the replacements are not in Debian 12's libraries
endif()

# The build type only chooses the default level of optimisation, which a target overrides with the property SKEP_OPTIMIZE.
# Such a target has the same commands in every build type, so ccache shares its objects between them.
set(SKEP_OPTIMIZE -O2)
set(SKEP_OPTIMIZE_HOT -O3)
if(CMAKE_BUILD_TYPE STREQUAL "Debug")
  set(SKEP_OPTIMIZE -O0)
endif()
if(SKEP_SANITIZE)
  set(SKEP_OPTIMIZE_HOT -O1)
endif()
set(CMAKE_CXX_FLAGS_DEBUG "")
set(CMAKE_CXX_FLAGS_RELEASE "")
add_compile_definitions(NDEBUG)
add_compile_options("$<IF:$<BOOL:$<TARGET_PROPERTY:SKEP_OPTIMIZE>>,$<TARGET_PROPERTY:SKEP_OPTIMIZE>,${SKEP_OPTIMIZE}>")

if(NOT CMAKE_CXX_COMPILER_LAUNCHER)
  set(CMAKE_CXX_COMPILER_LAUNCHER env GLIBC_TUNABLES=glibc.malloc.hugetlb=1)  # the compiler is faster on huge pages
  find_program(SKEP_CCACHE ccache)
  if(SKEP_CCACHE)
    list(APPEND CMAKE_CXX_COMPILER_LAUNCHER "CCACHE_BASEDIR=${PROJECT_SOURCE_DIR}" CCACHE_DEPEND=1 CCACHE_PCH_EXTSUM=1
         CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime "${SKEP_CCACHE}")
  endif()
endif()

# Libraries and programs can share a precompiled header only if they agree on these flags and on fmt's macros.
add_compile_options(-fPIC -pthread -pipe)
target_link_libraries(skep_options INTERFACE fmt::fmt)

# Arm gives the results of x86-64 and of Java: a char has a sign, and a product is rounded before it is added.
add_compile_options(-fsigned-char -ffp-contract=off)

include(CheckLinkerFlag)
check_linker_flag(CXX -fuse-ld=mold SKEP_USE_MOLD)
if(SKEP_USE_MOLD)
  add_link_options(-fuse-ld=mold)
endif()

if(SKEP_SANITIZE)
  # The standard library's own checks catch what stays inside an allocation: an index past size(), an empty optional.
  add_compile_options("-fsanitize=${SKEP_SANITIZE}" -fno-omit-frame-pointer -fno-sanitize-recover=all)
  add_compile_definitions(_GLIBCXX_ASSERTIONS SKEP_SANITIZED)
  # For every test and the programs it starts. What ThreadSanitizer sees inside libraries that are not instrumented
  # (gRPC, Arrow) says nothing.
  set(SKEP_TEST_ENVIRONMENT
    "SKEP_SANITIZE=${SKEP_SANITIZE}"
    "ARROW_DEFAULT_MEMORY_POOL=system"  # the sanitizers do not see Arrow's own allocator free a buffer
    "ASAN_OPTIONS=detect_stack_use_after_return=1:strict_string_checks=1:check_initialization_order=1"
    "LSAN_OPTIONS=print_suppressions=0:suppressions=${CMAKE_SOURCE_DIR}/tests/lsan.supp"
    "UBSAN_OPTIONS=print_stacktrace=1"
    "TSAN_OPTIONS=ignore_noninstrumented_modules=1:halt_on_error=1:atexit_sleep_ms=0:suppressions=${CMAKE_SOURCE_DIR}/tests/tsan.supp")
  add_link_options("-fsanitize=${SKEP_SANITIZE}")
  if(SKEP_SANITIZE MATCHES "thread")
    include(SkepThreadSanitizer)
  endif()
endif()
