# A cross build for 64-bit Arm with Clang, against what `deploy/setup.sh --arm64` fetches. Tests run under qemu.
cmake_path(SET arm64 NORMALIZE "${CMAKE_CURRENT_LIST_DIR}/../../build/deps/arm64")
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
set(CMAKE_SYSROOT "${arm64}/root")
set(CMAKE_CXX_COMPILER_TARGET aarch64-linux-gnu)
set(CMAKE_EXE_LINKER_FLAGS_INIT -fuse-ld=mold)
set(CMAKE_CROSSCOMPILING_EMULATOR "${CMAKE_CURRENT_LIST_DIR}/../run-arm64.sh")

# Code generators are this machine's, and everything else is Arm's.
set(CMAKE_FIND_ROOT_PATH "${arm64}")
set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_PACKAGE ONLY)
set(ENV{PKG_CONFIG_SYSROOT_DIR} "${CMAKE_SYSROOT}")
set(ENV{PKG_CONFIG_LIBDIR} "${CMAKE_SYSROOT}/usr/lib/aarch64-linux-gnu/pkgconfig:${CMAKE_SYSROOT}/usr/share/pkgconfig")
set(SKEP_ARROW_WHEEL "${arm64}/pyarrow" CACHE PATH "")
set(SKEP_DUCKDB_DIR "${arm64}/duckdb" CACHE PATH "")
set(CMAKE_DISABLE_FIND_PACKAGE_Snappy ON)  # its package names absolute paths
