skep_room(client_session
  SOURCES caller.cc errors.cc event_watch.cc grpc_session.cc grpc_transport.cc heartbeater.cc json_calls.cc lease.cc
          list_cache.cc lock_wait.cc message_json.cc production_ports.cc remote_transaction.cc request_identity.cc
          session.cc session_answers.cc session_beats.cc session_fallback.cc session_impl.cc session_stream.cc table_wire.cc transaction.cc
          transaction_begin.cc transaction_reads.cc transaction_writes.cc write_set.cc
  PUBLIC skep::storage_model skep::storage_base skep::proto absl::any_invocable absl::status absl::statusor
         absl::synchronization gRPC::grpc++
  PRIVATE skep::proto_wire)
target_include_directories(skep_client_session PUBLIC "$<BUILD_INTERFACE:${CMAKE_SOURCE_DIR}/client/include>")
