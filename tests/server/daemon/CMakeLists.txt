# Settings, systemd, sockets: quick. The process itself: e2e.
skep_test(server_daemon_test EXCLUDE process_test.cc DEPS skep::server)

skep_test(server_daemon_process_test SOURCES process_test.cc DEPS skep::wire skep::proto_stubs LABELS e2e)
add_dependencies(server_daemon_process_test skepd)
target_compile_definitions(server_daemon_process_test PRIVATE SKEPD_PATH="$<TARGET_FILE:skepd>")
