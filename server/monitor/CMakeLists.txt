pkg_check_modules(prometheus REQUIRED IMPORTED_TARGET GLOBAL prometheus-cpp-core)
pkg_check_modules(httplib REQUIRED IMPORTED_TARGET GLOBAL cpp-httplib)

skep_module(server_monitor PROFILE cold SOURCES *.cc pages/*.cc
  PUBLIC skep::server_duties
  PRIVATE PkgConfig::prometheus PkgConfig::httplib absl::strings absl::synchronization absl::time fmt::fmt)
