skep_module(server_metastore PROFILE cold
  PUBLIC skep::proto_metastore skep::server_duties
  PRIVATE skep::storage_table absl::time)
