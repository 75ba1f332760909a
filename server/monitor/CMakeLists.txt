pkg_check_modules(prometheus REQUIRED IMPORTED_TARGET GLOBAL prometheus-cpp-core)
if(NOT SKEP_CONDA_PREFIX)  # there it is only a header
  pkg_check_modules(httplib REQUIRED IMPORTED_TARGET GLOBAL cpp-httplib)
endif()

skep_module(server_monitor PROFILE cold SOURCES *.cc pages/*.cc
  PUBLIC skep::server_duties
  PRIVATE PkgConfig::prometheus $<TARGET_NAME_IF_EXISTS:PkgConfig::httplib> absl::strings absl::synchronization absl::time fmt::fmt)
