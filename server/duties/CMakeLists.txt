skep_module(server_duties SOURCES *.cc */*.cc HOT checks/key_survey.cc needs.cc
  PUBLIC skep::server_state skep::storage_compact skep::storage_acid skep::storage_fs
  PRIVATE skep::storage_table skep::storage_format fmt::fmt)
