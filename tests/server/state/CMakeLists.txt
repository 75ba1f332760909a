skep_test(server_lock_table_test SOURCES lock_table_*.cc DEPS skep::server)

skep_test(server_state_test EXCLUDE lock_table_*.cc DEPS skep::server)
