# What `cmake --install` puts in place: programs, service files, and the client library with its CMake package.
include(CMakePackageConfigHelpers)

set(SKEP_PRIVATE_LIBDIR "${CMAKE_INSTALL_LIBDIR}/skep")

# ---- programs ----
install(TARGETS skepd RUNTIME DESTINATION "${CMAKE_INSTALL_SBINDIR}" COMPONENT daemon)
install(TARGETS skepctl RUNTIME DESTINATION "${CMAKE_INSTALL_BINDIR}" COMPONENT tools)
set_target_properties(skepd skepctl PROPERTIES INSTALL_RPATH "$ORIGIN/../${SKEP_PRIVATE_LIBDIR}${SKEP_TOOLCHAIN_RPATH}")

# ---- manual pages and completions ----
set(reference "${CMAKE_BINARY_DIR}/deploy")
string(CONFIGURE [[
  set(skepctl "$<TARGET_FILE:skepctl>")
  execute_process(COMMAND "${skepctl}" man OUTPUT_FILE "@reference@/skepctl.1" COMMAND_ERROR_IS_FATAL ANY)
  foreach(shell bash fish)
    execute_process(COMMAND "${skepctl}" completion ${shell} OUTPUT_FILE "@reference@/skepctl.${shell}"
                    COMMAND_ERROR_IS_FATAL ANY)
  endforeach()
]] generate_reference @ONLY)
install(CODE "${generate_reference}" COMPONENT tools)
install(FILES "${reference}/skepctl.1" DESTINATION "${CMAKE_INSTALL_MANDIR}/man1" COMPONENT tools)
install(FILES "${reference}/skepctl.bash" DESTINATION "${CMAKE_INSTALL_DATADIR}/bash-completion/completions"
        RENAME skepctl COMPONENT tools)
install(FILES "${reference}/skepctl.fish" DESTINATION "${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d"
        COMPONENT tools)
install(FILES deploy/skepd.8 DESTINATION "${CMAKE_INSTALL_MANDIR}/man8" COMPONENT daemon)

# ---- service ----
set(SKEP_UNIT_SOURCE "${CMAKE_SOURCE_DIR}/deploy/systemd")
set(SKEP_UNIT_TARGET "${CMAKE_BINARY_DIR}/deploy")
set(SKEP_UNIT_BINDIR "${CMAKE_INSTALL_BINDIR}")
set(SKEP_UNIT_SBINDIR "${CMAKE_INSTALL_SBINDIR}")
set(SKEP_UNIT_CONFDIR "${CMAKE_INSTALL_SYSCONFDIR}/skep")
set(SKEP_UNIT_DOCDIR "${CMAKE_INSTALL_DOCDIR}")
include(SkepUnit)
foreach(name SOURCE TARGET BINDIR SBINDIR CONFDIR DOCDIR)
  install(CODE "set(SKEP_UNIT_${name} \"${SKEP_UNIT_${name}}\")" COMPONENT daemon)
endforeach()
install(SCRIPT deploy/cmake/SkepUnit.cmake COMPONENT daemon)
install(FILES ${SKEP_UNITS} DESTINATION lib/systemd/system COMPONENT daemon)
install(FILES deploy/systemd/skep.sysusers DESTINATION lib/sysusers.d RENAME skep.conf COMPONENT daemon)
install(FILES deploy/systemd/skep.tmpfiles DESTINATION lib/tmpfiles.d RENAME skep.conf COMPONENT daemon)
install(FILES deploy/systemd/warehouse.conf deploy/monitoring/alerts.yml deploy/monitoring/dashboard.json
        DESTINATION "${CMAKE_INSTALL_DATADIR}/skep" COMPONENT daemon)
# An existing configuration is kept; the current defaults are always in share/skep.
install(FILES deploy/skepd.toml DESTINATION "${CMAKE_INSTALL_DATADIR}/skep" COMPONENT daemon)
string(CONFIGURE [[
  set(config "$ENV{DESTDIR}${SKEP_CONFDIR}/skepd.toml")
  if(EXISTS "${config}" OR IS_SYMLINK "${config}")
    message(STATUS "Keeping: ${config}")
  else()
    file(INSTALL "@PROJECT_SOURCE_DIR@/deploy/skepd.toml" DESTINATION "${SKEP_CONFDIR}")
  endif()
]] install_config @ONLY)
install(CODE "${install_config}" COMPONENT daemon)
install(DIRECTORY proto/skep proto/google DESTINATION "${CMAKE_INSTALL_DATADIR}/skep/proto" COMPONENT dev)
include(SkepDocs)

# ---- Arrow from the wheel, private to Skep ----
if(SKEP_ARROW_FROM_WHEEL)
  install(FILES "${ArrowWheel_arrow_LIBRARY}" "${ArrowWheel_arrow_s3_LIBRARY}" "${ArrowWheel_parquet_LIBRARY}"
          DESTINATION "${SKEP_PRIVATE_LIBDIR}" COMPONENT tools)
  install(DIRECTORY "${ArrowWheel_INCLUDE_DIR}/arrow" DESTINATION "${SKEP_PRIVATE_LIBDIR}/include" COMPONENT dev)
  file(GLOB skep_arrow_notices "${ARROW_WHEEL_DIR}/../pyarrow-*.dist-info/licenses/*"
       "${ARROW_WHEEL_DIR}/../pyarrow-*.dist-info/LICENSE*" "${ARROW_WHEEL_DIR}/../pyarrow-*.dist-info/NOTICE*")
  install(FILES ${skep_arrow_notices} DESTINATION "${SKEP_PRIVATE_LIBDIR}/arrow-notices" COMPONENT tools)
endif()

install(FILES "${SKEP_DUCKDB_DIR}/libduckdb.so" DESTINATION "${SKEP_PRIVATE_LIBDIR}" COMPONENT tools)
install(TARGETS skep_duckdb_extension LIBRARY DESTINATION "${SKEP_PRIVATE_LIBDIR}" COMPONENT tools)
install(FILES "${SKEP_LZOKAY_DIR}/LICENSE" DESTINATION "${SKEP_PRIVATE_LIBDIR}/lzokay-notices" COMPONENT tools)
install(FILES "${SKEP_DUCKDB_DIR}/LICENSE" DESTINATION "${SKEP_PRIVATE_LIBDIR}/duckdb-notices" COMPONENT tools OPTIONAL)
install(DIRECTORY "${SKEP_DUCKDB_DIR}/licenses/" DESTINATION "${SKEP_PRIVATE_LIBDIR}/duckdb-notices" COMPONENT tools OPTIONAL)

# ---- client library: the static archives below the public headers ----
install(TARGETS skep_arrow skep_arrow_s3 skep_parquet skep_orc_proto skep_storage skep_proto skep_wire skep_client
        EXPORT SkepTargets ARCHIVE DESTINATION "${SKEP_PRIVATE_LIBDIR}" COMPONENT dev)
install(EXPORT SkepTargets NAMESPACE Skep:: DESTINATION "${CMAKE_INSTALL_LIBDIR}/cmake/Skep" COMPONENT dev)
install(DIRECTORY client/include/skep DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}" COMPONENT dev FILES_MATCHING PATTERN "*.h")
# Public headers say "storage/model/ids.h", as the sources do; the package adds include/skep to the search path.
install(FILES storage/model/catalog.h storage/model/credentials.h
              storage/model/errors.h storage/model/ids.h storage/model/names.h
        DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}/skep/storage/model" COMPONENT dev)
configure_package_config_file(deploy/cmake/SkepConfig.cmake.in "${CMAKE_BINARY_DIR}/deploy/SkepConfig.cmake"
  INSTALL_DESTINATION "${CMAKE_INSTALL_LIBDIR}/cmake/Skep" PATH_VARS SKEP_PRIVATE_LIBDIR CMAKE_INSTALL_INCLUDEDIR)
write_basic_package_version_file("${CMAKE_BINARY_DIR}/deploy/SkepConfigVersion.cmake" COMPATIBILITY AnyNewerVersion)
install(FILES "${CMAKE_BINARY_DIR}/deploy/SkepConfig.cmake" "${CMAKE_BINARY_DIR}/deploy/SkepConfigVersion.cmake"
              deploy/cmake/FindArrowWheel.cmake
        DESTINATION "${CMAKE_INSTALL_LIBDIR}/cmake/Skep" COMPONENT dev)
