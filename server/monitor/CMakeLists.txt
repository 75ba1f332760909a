pkg_check_modules(prometheus REQUIRED IMPORTED_TARGET GLOBAL prometheus-cpp-core)

skep_module(server_monitor PROFILE cold SOURCES *.cc pages/*.cc
  PUBLIC skep::server_duties skep::server_loop
  PRIVATE PkgConfig::prometheus absl::strings absl::synchronization absl::time fmt::fmt)
