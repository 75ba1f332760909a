# Fills the absolute paths of the systemd units: when the build is configured, for the tests, and again at the
# installation, whose --prefix may be another one. In: the directories SKEP_UNIT_{SOURCE,TARGET};
# SKEP_UNIT_{BINDIR,SBINDIR,CONFDIR,DOCDIR}, absolute or below CMAKE_INSTALL_PREFIX.
foreach(dir BINDIR SBINDIR CONFDIR DOCDIR)
  cmake_path(ABSOLUTE_PATH SKEP_UNIT_${dir} BASE_DIRECTORY "${CMAKE_INSTALL_PREFIX}" NORMALIZE
             OUTPUT_VARIABLE SKEP_${dir})
endforeach()
if(SKEP_CONFDIR STREQUAL "/usr/etc/skep")
  set(SKEP_CONFDIR /etc/skep)  # GNUInstallDirs' rule for this prefix
endif()
set(SKEP_UNITS)
foreach(unit skepd.service skep-worker.service skep-kafka@.service skep-backup.service skep-backup.timer)
  configure_file("${SKEP_UNIT_SOURCE}/${unit}" "${SKEP_UNIT_TARGET}/${unit}" @ONLY)
  list(APPEND SKEP_UNITS "${SKEP_UNIT_TARGET}/${unit}")
endforeach()
