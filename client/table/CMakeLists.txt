skep_room(client_table
  SOURCES conditions.cc dump.cc orc_rows.cc read_rows.cc row_json.cc snapshot_scan.cc statement.cc
          table_reader.cc table_writer.cc
  PUBLIC skep::client_session skep::storage_table
  PRIVATE skep::client_ddl skep::arrow fmt::fmt nlohmann_json::nlohmann_json)
