skep_module(client_table PROFILE arrow SOURCES *.cc */*.cc HOT find_rows.cc
  PUBLIC skep::client_session skep::storage_remote skep::storage_table
  PRIVATE skep::client_ddl skep::storage_trash skep::storage_compact skep::arrow absl::cleanup fmt::fmt nlohmann_json::nlohmann_json)
