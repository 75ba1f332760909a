pkg_check_modules(libpq REQUIRED IMPORTED_TARGET GLOBAL libpq)

skep_library(meta PUBLIC skep::storage PkgConfig::libpq SQLite::SQLite3)
skep_batch(skep_meta all .)
