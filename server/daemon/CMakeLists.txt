# Configuration, systemd and sockets: what can be tested without a daemon.
set(config_sources config/*.cc exit_codes.cc notify.cc signals.cc unix_socket.cc)
skep_module(server_daemon_config PROFILE cold SOURCES ${config_sources}
  PUBLIC skep::storage_base skep::storage_fs skep::storage_model
  PRIVATE skep::server_access skep::server_state skep::storage_postgres CLI11::CLI11 tomlplusplus::tomlplusplus
          fmt::fmt nlohmann_json::nlohmann_json)

skep_module(server_daemon PROFILE cold SOURCES *.cc */*.cc EXCLUDE main.cc ${config_sources}
  PUBLIC skep::server_access skep::server_daemon_config skep::server_duties skep::server_loop skep::server_monitor
         skep::server_rpc skep::server_thrift skep::storage_meta skep::storage_fs skep::storage_remote
  PRIVATE skep::server_discovery skep::server_engine skep::server_metastore skep::proto_hive skep::storage_postgres absl::synchronization fmt::fmt gRPC::gpr)

add_executable(skepd)
skep_sources(skepd PROFILE cold SOURCES main.cc)
if(SKEP_QUICK_BUILD)  # the tests start it again and again
  include(SkepStartup)
  skep_link_for_fast_start(skepd)
endif()
skep_link_hot_first(skepd)
target_link_libraries(skepd PRIVATE skep_options skep::server_daemon)
# glibc's allocator takes a fifth of the time of a durable call, for small objects that live as long as a
# transaction. Optional; a sanitizer brings an allocator of its own.
if(SKEP_TCMALLOC AND NOT SKEP_SANITIZE)
  target_link_libraries(skepd PRIVATE "${SKEP_TCMALLOC}")
endif()
