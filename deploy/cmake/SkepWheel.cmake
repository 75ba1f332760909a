# The build that pip starts through pyproject.toml: the Python module and the libraries below it.
set(SKEP_BUILD_TESTS OFF)

# Arrow C++ always comes from the pyarrow wheel among the build requirements, because the package bundles it.
find_package(Python REQUIRED COMPONENTS Interpreter)
execute_process(COMMAND "${Python_EXECUTABLE}" -c "import pyarrow; print(pyarrow.__path__[0], end='')"
                OUTPUT_VARIABLE SKEP_ARROW_WHEEL COMMAND_ERROR_IS_FATAL ANY)
set(CMAKE_DISABLE_FIND_PACKAGE_Arrow ON)

# pip may be building a fresh clone. Its isolated environment would hide pip itself from the script.
if(NOT SKEP_DUCKDB_DIR OR NOT SKEP_LZOKAY_DIR)
  execute_process(COMMAND env -u PYTHONPATH -u PYTHONNOUSERSITE "${PROJECT_SOURCE_DIR}/deploy/setup.sh" --duckdb
                  COMMAND_ERROR_IS_FATAL ANY)
endif()

include(SkepDependencies)
include(SkepModule)

foreach(directory storage proto client)
  add_subdirectory(${directory} EXCLUDE_FROM_ALL)
endforeach()
add_subdirectory(client/python)
