skep_room(client_session
  SOURCES transport/caller.cc errors.cc event_watch.cc stream/grpc_session.cc transport/grpc_transport.cc heartbeater.cc json_calls.cc lease.cc
          list_cache.cc lock_wait.cc message_json.cc production_ports.cc remote_transaction.cc transport/request_identity.cc
          session.cc stream/session_answers.cc stream/session_beats.cc stream/session_fallback.cc session_impl.cc stream/session_stream.cc table_wire.cc transaction.cc
          transaction_begin.cc transaction_reads.cc transaction_writes.cc write_set.cc
  PUBLIC skep::storage_model skep::storage_base skep::proto absl::any_invocable absl::status absl::statusor
         absl::synchronization gRPC::grpc++
  PRIVATE skep::proto_wire)
target_include_directories(skep_client_session PUBLIC "$<BUILD_INTERFACE:${CMAKE_SOURCE_DIR}/client/include>")
