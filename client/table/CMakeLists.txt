skep_module(client_table PROFILE arrow
  PUBLIC skep::client_session skep::storage_table
  PRIVATE skep::client_ddl skep::arrow fmt::fmt nlohmann_json::nlohmann_json)
