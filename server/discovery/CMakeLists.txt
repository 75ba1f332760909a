skep_module(server_discovery PROFILE rpc
  PUBLIC skep::server_thrift
  PRIVATE skep_server_thrift_service skep::client_hive skep::server_duties absl::synchronization fmt::fmt)
