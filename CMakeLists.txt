cmake_minimum_required(VERSION 3.25)
# Skep is developed, tested and shipped with Clang. CMAKE_CXX_COMPILER chooses another compiler. So does CXX, except under pip,
# which always sets it.
find_program(SKEP_CLANG clang++)
if(SKEP_CLANG AND (SKBUILD OR NOT DEFINED ENV{CXX}) AND NOT CMAKE_TOOLCHAIN_FILE AND NOT DEFINED ENV{CMAKE_TOOLCHAIN_FILE})
  set(CMAKE_CXX_COMPILER "${SKEP_CLANG}" CACHE STRING "The C++ compiler")
endif()
project(skep VERSION 0.8.0 LANGUAGES CXX DESCRIPTION "Transaction server, metastore and compactor for Hive ACID tables")

list(APPEND CMAKE_MODULE_PATH "${CMAKE_CURRENT_SOURCE_DIR}/deploy/cmake")

option(SKEP_BUILD_TESTS "Build unit, conformance, end-to-end tests and benchmarks" OFF)
option(SKEP_BUILD_PYTHON "Build the Python package in the build directory; needs deploy/setup-python.sh" OFF)
set(SKEP_SANITIZE "" CACHE STRING "Sanitizers for every target, as -fsanitize takes them")
set(SKEP_ARROW_WHEEL "${CMAKE_CURRENT_SOURCE_DIR}/build/deps/pyarrow" CACHE PATH
    "Unpacked pyarrow wheel (its pyarrow/ folder); used where no Arrow C++ is installed")

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_VISIBILITY_PRESET hidden)

include(GNUInstallDirs)
if(SKBUILD)
  include(SkepWheel)
  return()
endif()
include(SkepDependencies)
include(SkepModule)

add_subdirectory(storage)
add_subdirectory(proto)
add_subdirectory(client)
foreach(directory proto/hive client/hive client/cli client/examples storage/meta server)
  add_subdirectory(${directory})
endforeach()
if(SKEP_BUILD_PYTHON)
  add_subdirectory(client/python)
endif()
include(SkepInstall)
if(SKEP_BUILD_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
