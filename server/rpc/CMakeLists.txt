add_subdirectory(commands)
skep_module(server_rpc PROFILE rpc SOURCES *.cc methods/*.cc workers/*.cc HOT compaction_service.cc
  PUBLIC skep::server_loop skep::proto_wire skep::server_rpc_commands skep::storage_fs
  PRIVATE skep::server_duties skep::server_monitor skep::storage_compact skep::storage_table absl::synchronization fmt::fmt)
