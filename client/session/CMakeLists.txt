skep_module(client_session PROFILE rpc SOURCES *.cc */*.cc
  PUBLIC skep::storage_model skep::storage_base skep::proto absl::any_invocable absl::status absl::statusor
         absl::synchronization gRPC::grpc++
  PRIVATE skep::proto_wire)
target_include_directories(skep_client_session PUBLIC "$<BUILD_INTERFACE:${CMAKE_SOURCE_DIR}/client/include>")
