# One library and one test program per module.
#
#   skep_module(storage_acid PUBLIC skep::storage_model PRIVATE absl::strings)
#   skep_test(storage_acid_test DEPS skep::storage_acid LABELS unit)
#
# PUBLIC lists what the module's headers include, PRIVATE what only its .cc files include. Both functions also take the
# arguments of skep_sources.
include(SkepOptions)
include(SkepProfiles)
include(SkepQuickBuild)
include(SkepUnity)

# Adds sources to a target, in unity batches and with a precompiled header. All lists hold glob patterns.
#
#   PROFILE     see SkepProfiles.cmake; default: core
#   SOURCES     default: *.cc
#   EXCLUDE     files that belong to another target
#   ALONE       files to keep out of unity batches
#   APART       files to batch apart from the others, because they share an expensive header
#   HOT         files of a module that run for each row or data file, which even the quick build optimises
#   VECTORIZED  the same, and other optimised builds compile them at -O3
function(skep_sources target)
  cmake_parse_arguments(ARG "MODULE" "PROFILE" "SOURCES;EXCLUDE;ALONE;APART;HOT;VECTORIZED" PROFILE core ${ARGN})
  if(NOT ARG_SOURCES)
    set(ARG_SOURCES *.cc)
  endif()
  foreach(kind SOURCES EXCLUDE ALONE APART HOT VECTORIZED)
    set(files)
    foreach(pattern IN LISTS ARG_${kind})
      file(GLOB found CONFIGURE_DEPENDS ${pattern})
      if(NOT found AND kind MATCHES "HOT|VECTORIZED")  # it would only make the program slow
        message(FATAL_ERROR "${target}: no file matches ${kind} ${pattern}")
      endif()
      list(APPEND files ${found})
    endforeach()
    list(SORT files)
    set(ARG_${kind} ${files})
  endforeach()
  list(REMOVE_ITEM ARG_SOURCES ${ARG_EXCLUDE} ${ARG_ALONE} ${ARG_VECTORIZED})
  target_sources(${target} PRIVATE ${ARG_ALONE})
  skep_use_profile(${target} ${ARG_PROFILE})
  if(SKEP_QUICK_BUILD AND ARG_MODULE)  # SkepQuickBuild.cmake makes the batches
    list(APPEND ARG_HOT ${ARG_VECTORIZED})
    list(REMOVE_DUPLICATES ARG_HOT)
    list(REMOVE_ITEM ARG_SOURCES ${ARG_HOT})
    set_target_properties(${target} PROPERTIES SKEP_SOURCES "${ARG_SOURCES}" SKEP_HOT "${ARG_HOT}")
    return()
  endif()
  list(REMOVE_ITEM ARG_SOURCES ${ARG_APART})
  skep_unity_batches(ordinary ${target} ${ARG_SOURCES})
  skep_unity_batches(apart ${target}_apart ${ARG_APART})
  skep_unity_batches(vectorized ${target}_vectorized ${ARG_VECTORIZED})
  if(vectorized AND NOT SKEP_SANITIZE AND NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
    set_source_files_properties(${vectorized} PROPERTIES COMPILE_OPTIONS -O3 SKIP_PRECOMPILE_HEADERS ON)
  endif()
  target_sources(${target} PRIVATE ${ordinary} ${apart} ${vectorized})
endfunction()

# Generated code is not ours to check, and instrumented it takes twice as long to compile. ThreadSanitizer
# needs it instrumented: the linker may take its copies of inline functions, and their atomics, for the whole program.
function(skep_generated target)
  target_compile_options(${target} PRIVATE -g0)
  if(SKEP_SANITIZE AND NOT SKEP_SANITIZE MATCHES "thread")
    target_compile_options(${target} PRIVATE -fno-sanitize=all)
  endif()
endfunction()

function(skep_module name)
  cmake_parse_arguments(ARG "" "PROFILE" "PUBLIC;PRIVATE;SOURCES;EXCLUDE;ALONE;APART;HOT;VECTORIZED" PROFILE core ${ARGN})
  add_library(skep_${name} STATIC)
  add_library(skep::${name} ALIAS skep_${name})
  skep_sources(skep_${name} MODULE PROFILE ${ARG_PROFILE} SOURCES ${ARG_SOURCES} EXCLUDE ${ARG_EXCLUDE} ALONE ${ARG_ALONE}
               APART ${ARG_APART} HOT ${ARG_HOT} VECTORIZED ${ARG_VECTORIZED})
  target_link_libraries(skep_${name} PUBLIC ${ARG_PUBLIC} PRIVATE ${ARG_PRIVATE})
  target_include_directories(skep_${name} PUBLIC "$<BUILD_INTERFACE:${CMAKE_SOURCE_DIR}>")
endfunction()

# PROFILE defaults to "test" and LABELS to "unit". Tests run from the source root, so relative fixture paths work.
function(skep_test name)
  cmake_parse_arguments(ARG "" "PROFILE;TIMEOUT" "DEPS;LABELS;SOURCES;EXCLUDE;ALONE" PROFILE test TIMEOUT 900 ${ARGN})
  if(NOT ARG_LABELS)
    set(ARG_LABELS unit)
  endif()
  add_executable(${name})
  skep_sources(${name} PROFILE ${ARG_PROFILE} SOURCES ${ARG_SOURCES} EXCLUDE ${ARG_EXCLUDE} ALONE ${ARG_ALONE})
  skep_link_hot_first(${name})
  target_link_libraries(${name} PRIVATE skep::testing ${ARG_DEPS} GTest::gmock GTest::gtest_main)
  add_test(NAME ${name} COMMAND ${name} WORKING_DIRECTORY "${CMAKE_SOURCE_DIR}")
  if(SKEP_SANITIZE)
    math(EXPR ARG_TIMEOUT "4 * ${ARG_TIMEOUT}")  # instrumented code takes two to ten times as long
    set_tests_properties(${name} PROPERTIES ENVIRONMENT "${SKEP_TEST_ENVIRONMENT}")
  endif()
  set_tests_properties(${name} PROPERTIES LABELS "${ARG_LABELS}" TIMEOUT ${ARG_TIMEOUT})
endfunction()
