cmake_minimum_required(VERSION 3.25)
project(skep VERSION 0.8.0 LANGUAGES CXX DESCRIPTION "Transaction server, metastore and compactor for Hive ACID tables")

list(APPEND CMAKE_MODULE_PATH "${CMAKE_CURRENT_SOURCE_DIR}/deploy/cmake")

option(SKEP_BUILD_TESTS "Build unit, conformance, end-to-end tests and benchmarks" ON)
option(SKEP_BUILD_PYTHON "Build the Python package in the build directory; needs deploy/setup-python.sh" OFF)
set(SKEP_SANITIZE "" CACHE STRING "Sanitizers for every target, as -fsanitize takes them")
set(SKEP_ARROW_WHEEL "${CMAKE_CURRENT_SOURCE_DIR}/build/deps/pyarrow" CACHE PATH
    "Unpacked pyarrow wheel (its pyarrow/ folder); used where no Arrow C++ is installed")

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_VISIBILITY_PRESET hidden)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo)
endif()

# Line tables are what a backtrace and a profile need; full debug information costs a third of the compile time.
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -g1 -DNDEBUG" CACHE STRING "Flags of the dev build" FORCE)
# For the quick start and the normal test run.
option(SKEP_QUICK_BUILD "Build faster: optimise only the code that reads and writes tables, and leave out the benchmarks" OFF)
if(SKEP_QUICK_BUILD)
  set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O0 -DNDEBUG")
endif()

# ccache helps where it is there; nothing needs it. The sloppiness is what it asks for with precompiled headers.
find_program(SKEP_CCACHE ccache)
if(SKEP_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  set(CMAKE_CXX_COMPILER_LAUNCHER
      "${CMAKE_COMMAND};-E;env;CCACHE_SLOPPINESS=pch_defines,time_macros;${SKEP_CCACHE}")
endif()

include(GNUInstallDirs)
if(SKBUILD)
  include(SkepWheel)
  return()
endif()
include(SkepDependencies)
include(SkepModule)

add_subdirectory(proto)
add_subdirectory(storage)
add_subdirectory(server)
add_subdirectory(client)
if(SKEP_QUICK_BUILD)
  skep_compile_modules_together()
endif()
if(SKEP_BUILD_PYTHON)
  add_subdirectory(client/python)
endif()
include(SkepInstall)
if(SKEP_BUILD_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
