# Libraries, test programs and the batches in which they are compiled.
#
# Most of the compiler's time goes into the headers and templates that each translation unit repeats. So the sources are
# compiled in batches, which are the same in every configuration. A batch should take at most 40 seconds, since an edit
# costs that much. The names in the anonymous namespaces of its files must differ, which the test layering_batches checks.
include(SkepOptions)
include(SkepProfiles)

option(SKEP_UNITY "Compile sources in batches" ON)

# Adds one batch to a target. Each further argument is a glob pattern, or a directory, which stands for all sources below
# it. A file belongs to the first batch of the target that names it.
#
#   skep_batch(TARGET NAME pattern... [EXCLUDE pattern...] [HOT])
#
# HOT marks code that runs for each row or data file. Every configuration optimises it.
function(skep_batch target name)
  cmake_parse_arguments(ARG "HOT" "" "EXCLUDE" ${ARGN})
  _skep_find_sources(sources ${ARG_UNPARSED_ARGUMENTS})
  _skep_find_sources(excluded ${ARG_EXCLUDE})
  get_property(taken TARGET ${target} PROPERTY SKEP_SOURCES)
  list(REMOVE_ITEM sources ${excluded} ${taken})
  set_property(TARGET ${target} APPEND PROPERTY SKEP_SOURCES ${sources})
  if(SKEP_UNITY)
    # Relative names let ccache share the result between checkouts.
    string(REPLACE "${PROJECT_SOURCE_DIR}/" "" sources "${sources}")
    list(TRANSFORM sources REPLACE ".+" "#include \"\\0\"\n")
    list(JOIN sources "" content)
    set(sources "${PROJECT_BINARY_DIR}/batches/${target}.${name}.cc")
    file(CONFIGURE OUTPUT "${sources}" CONTENT "${content}")
    set_property(TARGET skep_options APPEND PROPERTY SKEP_BATCHES "${sources}")
    if(ARG_HOT)
      _skep_hot_part(${target})
      set(target ${target}_hot)
    endif()
  endif()
  target_sources(${target} PRIVATE ${sources})
endfunction()

function(_skep_find_sources result)
  set(${result})
  foreach(pattern IN LISTS ARGN)
    cmake_path(ABSOLUTE_PATH pattern NORMALIZE)
    if(IS_DIRECTORY "${pattern}")
      cmake_path(APPEND pattern *.cc)
      file(GLOB_RECURSE found CONFIGURE_DEPENDS "${pattern}")
    else()
      file(GLOB found CONFIGURE_DEPENDS "${pattern}")
    endif()
    if(NOT found)
      message(FATAL_ERROR "No source matches ${pattern}: correct the name, or take it out of this list")
    endif()
    list(APPEND ${result} ${found})
  endforeach()
  list(REMOVE_DUPLICATES ${result})
  list(SORT ${result})
  return(PROPAGATE ${result})
endfunction()

# The hot batches of a library need a target of their own, because a precompiled header is built for one level of optimisation.
function(_skep_hot_part library)
  set(hot ${library}_hot)
  if(TARGET ${hot})
    return()
  endif()
  add_library(${hot} OBJECT)
  skep_use_profile(${hot} hot)
  get_property(libraries TARGET ${library} PROPERTY LINK_LIBRARIES)
  target_link_libraries(${hot} PRIVATE ${libraries})
  target_sources(${library} PRIVATE "$<TARGET_OBJECTS:${hot}>")
  # The linker keeps the first copy of a template that it meets, so programs link the optimised objects first.
  target_link_options(${library} INTERFACE "$<BUILD_INTERFACE:$<TARGET_OBJECTS:${hot}>>")
endfunction()

# The static library skep::NAME, to which skep_batch adds the sources. PUBLIC lists what its headers include, and PRIVATE
# what only its sources include.
function(skep_library name)
  cmake_parse_arguments(ARG "" "" "PUBLIC;PRIVATE" ${ARGN})
  add_library(skep_${name} STATIC)
  add_library(skep::${name} ALIAS skep_${name})
  skep_use_profile(skep_${name} product)
  target_link_libraries(skep_${name} PUBLIC ${ARG_PUBLIC} PRIVATE ${ARG_PRIVATE})
endfunction()

# Gives a small target its sources as one batch. PROFILE defaults to "product", and SOURCES to *.cc.
function(skep_sources target)
  cmake_parse_arguments(ARG "" "PROFILE" "SOURCES;EXCLUDE" PROFILE product ${ARGN})
  if(NOT ARG_SOURCES)
    set(ARG_SOURCES *.cc)
  endif()
  skep_use_profile(${target} ${ARG_PROFILE})
  skep_batch(${target} all ${ARG_SOURCES} EXCLUDE ${ARG_EXCLUDE})
endfunction()

# A test that runs a program of this build, or a script with such programs as arguments. LABELS defaults to "unit". Tests
# run from the source root, so relative fixture paths work. tests/run.sh builds the REQUIRED_FILES of the suites that it runs.
#
#   skep_suite(NAME COMMAND word... [NEEDS target...] [LABELS label...] [TIMEOUT seconds])
function(skep_suite name)
  cmake_parse_arguments(ARG "" "TIMEOUT" "COMMAND;NEEDS;LABELS" TIMEOUT 900 ${ARGN})
  if(NOT ARG_LABELS)
    set(ARG_LABELS unit)
  endif()
  list(GET ARG_COMMAND 0 program)
  if(TARGET ${program})
    list(APPEND ARG_NEEDS ${program})
  endif()
  list(TRANSFORM ARG_NEEDS REPLACE ".+" "$<TARGET_FILE:\\0>")
  if(SKEP_SANITIZE)
    math(EXPR ARG_TIMEOUT "4 * ${ARG_TIMEOUT}")  # instrumented code takes two to ten times as long
  endif()
  add_test(NAME ${name} COMMAND ${ARG_COMMAND} COMMAND_EXPAND_LISTS WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}")
  set_tests_properties(${name} PROPERTIES LABELS "${ARG_LABELS}" TIMEOUT ${ARG_TIMEOUT} REQUIRED_FILES "${ARG_NEEDS}"
                       ENVIRONMENT "${SKEP_TEST_ENVIRONMENT}" SKIP_RETURN_CODE 77)
endfunction()

# A GoogleTest program. It takes the arguments of skep_sources, and LABELS and TIMEOUT.
#
#   skep_test(storage_acid_test DEPS skep::storage)
function(skep_test name)
  cmake_parse_arguments(ARG "" "TIMEOUT" "DEPS;LABELS;SOURCES;EXCLUDE" TIMEOUT 900 ${ARGN})
  add_executable(${name})
  skep_sources(${name} PROFILE test SOURCES ${ARG_SOURCES} EXCLUDE ${ARG_EXCLUDE})
  target_link_libraries(${name} PRIVATE skep::testing ${ARG_DEPS} GTest::gmock GTest::gtest_main)
  skep_suite(${name} COMMAND ${name} LABELS ${ARG_LABELS} TIMEOUT ${ARG_TIMEOUT})
endfunction()
