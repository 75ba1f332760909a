configure_file(version.h.in "${CMAKE_BINARY_DIR}/generated/server/daemon/version.h" @ONLY)

# Configuration, systemd and sockets: what can be tested without a daemon.
skep_room(server_daemon_config
  SOURCES command_line.cc config.cc config_check.cc config_file.cc config_print.cc exit_codes.cc notify.cc
          setting_table.cc setting_values.cc signals.cc unix_socket.cc
  PUBLIC skep::storage_base skep::storage_fs skep::storage_model
  PRIVATE CLI11::CLI11 PkgConfig::tomlplusplus PkgConfig::libsystemd fmt::fmt nlohmann_json::nlohmann_json)
target_compile_definitions(skep_server_daemon_config PRIVATE TOML_HEADER_ONLY=0)

skep_room(server_daemon
  SOURCES adapters.cc daemon.cc run.cc store_options.cc
  PUBLIC skep::server_daemon_config skep::server_duties skep::server_loop skep::server_rpc skep::storage_meta
         skep::storage_fs
  PRIVATE absl::synchronization fmt::fmt gRPC::gpr)
target_include_directories(skep_server_daemon PUBLIC "$<BUILD_INTERFACE:${CMAKE_BINARY_DIR}/generated>")

add_executable(skepd main.cc)
target_link_libraries(skepd PRIVATE skep_options skep::server_daemon)
# glibc's allocator takes a fifth of the time of a durable call, for small objects that live as long as a
# transaction. Optional; a sanitizer brings an allocator of its own.
if(SKEP_TCMALLOC AND NOT SKEP_SANITIZE)
  target_link_libraries(skepd PRIVATE "${SKEP_TCMALLOC}")
endif()
