# The compiler and the libraries that deploy/setup.sh takes from conda-forge. Nothing is taken from the system.
get_filename_component(SKEP_CONDA_PREFIX "${CMAKE_CURRENT_LIST_DIR}/../../build/deps/conda" ABSOLUTE)
set(CMAKE_CXX_COMPILER "${SKEP_CONDA_PREFIX}/bin/clang++" CACHE FILEPATH "The C++ compiler" FORCE)
list(APPEND CMAKE_PREFIX_PATH "${SKEP_CONDA_PREFIX}")
set(CMAKE_IGNORE_PREFIX_PATH / /usr /usr/local)
set(ENV{PKG_CONFIG_LIBDIR} "${SKEP_CONDA_PREFIX}/lib/pkgconfig:${SKEP_CONDA_PREFIX}/share/pkgconfig")
set(SKEP_TOOLCHAIN_RPATH ":${SKEP_CONDA_PREFIX}/lib:${SKEP_CONDA_PREFIX}/lib/mariadb")  # is appended to a search path
set(CMAKE_INSTALL_LIBDIR lib CACHE PATH "Libraries")
set(SKEP_ARROW_WHEEL "${SKEP_CONDA_PREFIX}/opt/pyarrow" CACHE PATH "Unpacked pyarrow wheel")
set(CMAKE_FIND_USE_SYSTEM_ENVIRONMENT_PATH OFF)
# Before glibc 2.34 the first three are not part of the C library, and the environment's <iconv.h> hides glibc's.
set(CMAKE_CXX_STANDARD_LIBRARIES_INIT "-pthread -ldl -lrt -liconv")
set(CMAKE_EXE_LINKER_FLAGS_INIT -Wl,--as-needed)
