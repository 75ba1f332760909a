skep_thrift_library(skep_server_thrift_service endpoint SERVER MetastoreService DEPS skep_proto_hive)
skep_module(server_thrift PROFILE rpc SOURCES *.cc */*.cc
  PUBLIC skep::server_loop skep::storage_fs
  PRIVATE skep_server_thrift_service skep::client_hive skep::server_duties absl::cleanup absl::strings absl::synchronization
          fmt::fmt ZLIB::ZLIB)
