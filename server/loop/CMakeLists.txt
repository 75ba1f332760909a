skep_room(server_loop
  SOURCES admission.cc batch_core.cc call.cc command.cc event_log.cc transport/grpc_call.cc transport/grpc_stream.cc transport/grpc_transport.cc lock_waiters.cc loop.cc
          loop_executor.cc loop_server.cc session/session_call.cc session/session_ledger.cc session/session_output.cc session/session_rules.cc session/session_wire.cc session/sessions.cc
  PUBLIC skep::server_state skep::proto_wire skep::storage_base absl::status absl::statusor
         absl::any_invocable gRPC::grpc++
  PRIVATE skep::storage_meta fmt::fmt Threads::Threads)
