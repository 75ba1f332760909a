# Assembles the package in skep/ of this build directory, from where it can be imported or installed into a wheel.
set(package "${CMAKE_CURRENT_BINARY_DIR}/skep")
set(tools "${PROJECT_SOURCE_DIR}/build/deps/python")  # pip provides them itself

# The python3 of the PATH, for which deploy/setup-python.sh installed its packages.
set(Python_FIND_UNVERSIONED_NAMES FIRST)
if(SKEP_CONDA_PREFIX)  # from Python 3.12 on, one module then serves all later versions
  set(stable_abi_component Development.SABIModule)
endif()
find_package(Python 3.11 REQUIRED COMPONENTS Interpreter Development.Module ${stable_abi_component})
find_package(nanobind CONFIG REQUIRED PATHS "${tools}/nanobind/cmake")

nanobind_add_module(skep_python STABLE_ABI NB_DOMAIN skep NB_SUPPRESS_WARNINGS NOMINSIZE PROTECT_STACK)
skep_batch(skep_python all *.cc)
set_target_properties(skep_python PROPERTIES OUTPUT_NAME _native LIBRARY_OUTPUT_DIRECTORY "${package}")
target_compile_definitions(skep_python PRIVATE "SKEP_PACKAGE_VERSION=\"${PROJECT_VERSION}\"")
target_link_libraries(skep_python PRIVATE skep_options skep::client)
target_link_options(skep_python PRIVATE LINKER:--exclude-libs,ALL LINKER:--as-needed
  "LINKER:--push-state,--no-as-needed,$<TARGET_FILE:skep_duckdb_extension>,--pop-state")
if(TARGET nanobind-static-ps)
  set_target_properties(nanobind-static-ps PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
endif()

# The loader takes two libraries with one soname for the same, so whichever of Skep and pyarrow was imported first would
# supply Arrow to both. The package has its own copies under other names, of DuckDB too.
find_program(SKEP_PATCHELF patchelf HINTS "${tools}/bin" REQUIRED)
set(patch "${SKEP_PATCHELF}" --set-rpath "$ORIGIN${SKEP_TOOLCHAIN_RPATH}" --replace-needed libduckdb.so libskep_duckdb.so)
add_custom_command(OUTPUT "${package}/libskep_duckdb.so"
  COMMAND "${SKEP_PATCHELF}" --set-soname libskep_duckdb.so --output "${package}/libskep_duckdb.so"
          "${SKEP_DUCKDB_DIR}/libduckdb.so"
  DEPENDS "${SKEP_DUCKDB_DIR}/libduckdb.so" VERBATIM)
add_custom_command(OUTPUT "${package}/libskep_duckdb_extension.so"
  COMMAND ${patch} --output "${package}/libskep_duckdb_extension.so" "$<TARGET_FILE:skep_duckdb_extension>"
  DEPENDS skep_duckdb_extension VERBATIM)
target_sources(skep_python PRIVATE "${package}/libskep_duckdb.so" "${package}/libskep_duckdb_extension.so")
if(SKEP_ARROW_FROM_WHEEL)
  foreach(name arrow arrow_s3 parquet)
    list(APPEND patch --replace-needed lib${name}.so.${ArrowWheel_SOVERSION} libskep_${name}.so)
  endforeach()
  # libparquet also exports the C functions of its own OpenSSL. The system's libcrypto, which gRPC loads, would call
  # them in place of its own and crash, so they get other names too.
  execute_process(COMMAND "${CMAKE_NM}" --dynamic --defined-only --format=just-symbols "${ArrowWheel_parquet_LIBRARY}"
                  COMMAND sed -E "/^_Z/d; s/.*/& skep_&/"
                  OUTPUT_FILE "${CMAKE_CURRENT_BINARY_DIR}/parquet_symbols.txt" COMMAND_ERROR_IS_FATAL ANY)
  set(parquet_options --rename-dynamic-symbols parquet_symbols.txt)
  foreach(name arrow arrow_s3 parquet)
    set(copy "${package}/libskep_${name}.so")
    add_custom_command(OUTPUT "${copy}"
      COMMAND ${patch} --set-soname libskep_${name}.so ${${name}_options}
              --output "${copy}" "${ArrowWheel_${name}_LIBRARY}"
      DEPENDS "${ArrowWheel_${name}_LIBRARY}" VERBATIM)
    target_sources(skep_python PRIVATE "${copy}")
  endforeach()
endif()
add_custom_command(TARGET skep_python POST_BUILD COMMAND ${patch} "$<TARGET_FILE:skep_python>" VERBATIM)

if(SKBUILD)
  install(DIRECTORY "${package}" DESTINATION .)
  file(GLOB arrow_notices "${ARROW_WHEEL_DIR}/../pyarrow-*.dist-info/licenses/*")
  install(FILES ${arrow_notices} DESTINATION "${SKBUILD_METADATA_DIR}/licenses/arrow")
  install(FILES "${SKEP_DUCKDB_DIR}/LICENSE" DESTINATION "${SKBUILD_METADATA_DIR}/licenses/duckdb" OPTIONAL)
else()
  file(GLOB files CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}/skep" skep/*.py skep/*.pyi skep/py.typed)
  file(MAKE_DIRECTORY "${package}")
  foreach(file IN LISTS files)
    file(CREATE_LINK "${CMAKE_CURRENT_SOURCE_DIR}/skep/${file}" "${package}/${file}" SYMBOLIC)
  endforeach()
endif()
