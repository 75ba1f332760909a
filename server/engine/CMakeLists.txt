skep_module(server_engine PROFILE rpc
  PUBLIC skep::server_rpc
  PRIVATE skep::server_duties skep::storage_compact skep::storage_table absl::synchronization fmt::fmt)
