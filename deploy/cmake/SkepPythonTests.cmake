# Python tests are found by their file names. A directory lists only those that need something special.

set(Python3_FIND_UNVERSIONED_NAMES FIRST)  # the one for which deploy/setup-python.sh installed the packages
find_package(Python3 REQUIRED COMPONENTS Interpreter)

# Debian's python3-thrift is installed for the system's interpreter, which may not be the first on the PATH.
function(_skep_has_thrift result python)
  execute_process(COMMAND "${python}" -c "import thrift" RESULT_VARIABLE failed ERROR_QUIET)
  if(failed)
    set(${result} FALSE PARENT_SCOPE)
  endif()
endfunction()
find_program(SKEP_THRIFT_PYTHON python3 VALIDATOR _skep_has_thrift REQUIRED)

# Makes the test PREFIX_NAME, with the label e2e, of each test_NAME.py in this directory. INTEROP and SLOW list the
# names that get those labels instead. Every test can import tests.support, the package skep and pyorc. With THRIFT it
# also has Thrift and the generated clients, and otherwise the packages of deploy/python.txt. PATH adds directories
# outside tests/, relative to the project.
#
#   skep_python_tests(PREFIX [THRIFT] [PATH dir...] [ENVIRONMENT var=value...] [INTEROP name...] [SLOW name...])
macro(skep_python_tests prefix)
  cmake_parse_arguments(SUITE "THRIFT" "PREFIX" "PATH;ENVIRONMENT;INTEROP;SLOW" PREFIX ${prefix} ${ARGN})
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
#   skep_python_test(NAME LABEL module[.Class]... [THRIFT] [AGAIN module[.Class]...] [LAUNCHER word...] [ENVIRONMENT var=value...])
function(skep_python_test name label)
  cmake_parse_arguments(ARG "THRIFT" "" "AGAIN;LAUNCHER;ENVIRONMENT;WITHOUT" ${ARGN})
  set(runner unittest)
  if(ARG_WITHOUT)
    set(runner tests.support.run_without)
  endif()
  set(python "${Python3_EXECUTABLE}")
  set(packages build/deps/python)
  if(SUITE_THRIFT OR ARG_THRIFT)
    set(python "${SKEP_THRIFT_PYTHON}")
    set(packages "${PROJECT_BINARY_DIR}/tests/support/hive")
  endif()
  add_test(NAME ${name} WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}"
           COMMAND ${ARG_LAUNCHER} "${python}" -B -m ${runner} ${ARG_AGAIN} ${ARG_UNPARSED_ARGUMENTS} ${ARG_WITHOUT})
  set_property(DIRECTORY APPEND PROPERTY SKEP_TAKEN_TESTS ${ARG_UNPARSED_ARGUMENTS})
  set(path "${PROJECT_SOURCE_DIR}" "${PROJECT_BINARY_DIR}/client/python" ${packages} build/deps/pyorc ${SUITE_PATH})
  list(TRANSFORM path PREPEND "${PROJECT_SOURCE_DIR}/" REGEX "^[^/]")
  list(JOIN path : path)
  set(environment "SKEPD=$<TARGET_FILE:skepd>" "SKEPCTL=$<TARGET_FILE:skepctl>" "PYTHONPATH=${path}"
                  "SKEP_DESCRIPTORS=${PROJECT_BINARY_DIR}/proto/descriptor_set"
                  ${SKEP_TEST_ENVIRONMENT} ${SUITE_ENVIRONMENT} ${ARG_ENVIRONMENT})
  if(TARGET skep_fork_server)
    list(APPEND environment "SKEP_FORK_SERVER=$<TARGET_FILE:skep_fork_server>")
  endif()
  set(timeout 7200)
  if(label STREQUAL e2e)
    set(timeout 3600)
  endif()
  # The test needs the programs that its environment names.
  string(REGEX MATCHALL "\\$<TARGET_FILE:[a-z_]+>" required "${environment}")
  list(APPEND required "${PROJECT_BINARY_DIR}/tests/support/hive/hive_setup/Setup.py")
  if(SKEP_BUILD_PYTHON)
    list(APPEND required "$<TARGET_FILE:skep_python>")
  endif()
  set_tests_properties(${name} PROPERTIES LABELS ${label} TIMEOUT ${timeout} ENVIRONMENT "${environment}"
                       REQUIRED_FILES "${required}")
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
