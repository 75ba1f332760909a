skep_room(storage_meta
  SOURCES check_store.cc lock_file.cc net_effects.cc open_store.cc reserved_store.cc
          log/field_io.cc log/log_store.cc log/record.cc log/recovery.cc log/segment.cc log/segment_log.cc
          sqlite/column_io.cc sqlite/create_store.cc sqlite/database.cc sqlite/file_care.cc sqlite/json_columns.cc
          sqlite/migration_steps.cc sqlite/migrations.cc sqlite/sqlite_error.cc sqlite/sqlite_store.cc
          sqlite/state_reader.cc sqlite/unit_writer.cc
  PUBLIC skep::storage_base skep::storage_fs skep::storage_model SQLite::SQLite3
  PRIVATE absl::flat_hash_set fmt::fmt nlohmann_json::nlohmann_json)
