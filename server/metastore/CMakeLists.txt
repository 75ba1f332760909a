pkg_check_modules(libmariadb REQUIRED IMPORTED_TARGET GLOBAL libmariadb)

# MariaDB's header defines many macros with common names.
skep_module(server_metastore PROFILE cold ALONE mysql_connection.cc
  PUBLIC skep::client_hive skep::server_duties
  PRIVATE skep::storage_table absl::synchronization absl::time PkgConfig::libmariadb PkgConfig::libpq)
