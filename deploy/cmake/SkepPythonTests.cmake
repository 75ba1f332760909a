# Python tests are found by their file names. A directory lists only those that need something special.

set(Python3_FIND_UNVERSIONED_NAMES FIRST)  # the one for which deploy/setup-python.sh installed the packages
find_package(Python3 REQUIRED COMPONENTS Interpreter)

# Makes the test PREFIX_NAME, with the label e2e, of each test_NAME.py in this directory. INTEROP and SLOW list the
# names that get those labels instead. PATH is relative to the project.
#
#   skep_python_tests(PREFIX [PYTHON program] [PATH dir...] [ENVIRONMENT var=value...] [INTEROP name...] [SLOW name...])
macro(skep_python_tests prefix)
  cmake_parse_arguments(SUITE "" "PREFIX;PYTHON" "PATH;ENVIRONMENT;INTEROP;SLOW"
                        PREFIX ${prefix} PYTHON "${Python3_EXECUTABLE}" ${ARGN})
  foreach(name IN LISTS SUITE_INTEROP)
    skep_python_test(${SUITE_PREFIX}_${name} interop test_${name})
  endforeach()
  foreach(name IN LISTS SUITE_SLOW)
    skep_python_test(${SUITE_PREFIX}_${name} slow test_${name})
  endforeach()
  cmake_language(DEFER CALL _skep_find_python_tests)
endmacro()

# After skep_python_tests: one test of these modules or classes, which then leave the usual tests. Those after AGAIN
# stay there too. With one module, WITHOUT leaves out some of its classes.
#
#   skep_python_test(NAME LABEL module[.Class]... [AGAIN module[.Class]...] [LAUNCHER word...] [ENVIRONMENT var=value...])
function(skep_python_test name label)
  cmake_parse_arguments(ARG "" "" "AGAIN;LAUNCHER;ENVIRONMENT;WITHOUT" ${ARGN})
  set(runner -m unittest)
  if(ARG_WITHOUT)
    set(runner "${PROJECT_SOURCE_DIR}/tests/testing/run_without.py")
  endif()
  add_test(NAME ${name} WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}"
           COMMAND ${ARG_LAUNCHER} "${SUITE_PYTHON}" -B ${runner} ${ARG_AGAIN} ${ARG_UNPARSED_ARGUMENTS} ${ARG_WITHOUT})
  set_property(DIRECTORY APPEND PROPERTY SKEP_TAKEN_TESTS ${ARG_UNPARSED_ARGUMENTS})
  set(path tests/tables ${SUITE_PATH})
  list(TRANSFORM path PREPEND "${PROJECT_SOURCE_DIR}/" REGEX "^[^/]")
  list(JOIN path : path)
  set(environment "SKEPD=$<TARGET_FILE:skepd>" "SKEPCTL=$<TARGET_FILE:skepctl>" "PYTHONPATH=${path}"
                  "SKEP_DESCRIPTORS=${PROJECT_BINARY_DIR}/proto/descriptor_set"
                  ${SKEP_TEST_ENVIRONMENT} ${SUITE_ENVIRONMENT} ${ARG_ENVIRONMENT})
  set(timeout 7200)
  if(label STREQUAL e2e)
    set(timeout 3600)
  endif()
  set_tests_properties(${name} PROPERTIES LABELS ${label} TIMEOUT ${timeout} ENVIRONMENT "${environment}")
endfunction()

function(_skep_find_python_tests)
  get_property(taken DIRECTORY PROPERTY SKEP_TAKEN_TESTS)
  file(GLOB files CONFIGURE_DEPENDS test_*.py)
  foreach(file IN LISTS files)
    cmake_path(GET file STEM module)
    if(NOT module IN_LIST taken)
      set(classes "${taken}")
      list(FILTER classes INCLUDE REGEX "^${module}\\.")
      string(SUBSTRING ${module} 5 -1 name)
      skep_python_test(${SUITE_PREFIX}_${name} e2e ${module} WITHOUT ${classes})
    endif()
  endforeach()
endfunction()
