skep_room(server_loop
  SOURCES admission.cc batch_core.cc call.cc command.cc event_log.cc grpc_call.cc grpc_stream.cc grpc_transport.cc lock_waiters.cc loop.cc
          loop_executor.cc loop_server.cc session_call.cc session_ledger.cc session_output.cc session_rules.cc session_wire.cc sessions.cc
  PUBLIC skep::server_state skep::proto_wire skep::storage_base absl::status absl::statusor
         absl::any_invocable gRPC::grpc++
  PRIVATE skep::storage_meta fmt::fmt Threads::Threads)
