skep_module(server_loop PROFILE rpc SOURCES *.cc */*.cc
  PUBLIC skep::server_state skep::proto_wire skep::storage_base absl::status absl::statusor
         absl::any_invocable gRPC::grpc++
  PRIVATE skep::storage_meta skep::storage_fs fmt::fmt Threads::Threads)
