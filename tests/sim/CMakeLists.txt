# The simulation as a library of its own: the program and the tests of its checks use it.
add_library(skep_sim_world STATIC
  daemon.cc daemon_calls.cc event_client.cc event_model.cc faults.cc fiber.cc foreign_table.cc history.cc
  history_locks.cc history_log.cc history_views.cc hostile_client.cc independent_reader.cc late_client.cc lock_rules.cc
  lock_watcher.cc network.cc operators.cc orc_events.cc patient_client.cc raw_client.cc raw_session.cc raw_txn.cc rest.cc
  scheduler.cc session_client.cc shrink.cc session_txn.cc sim_call.cc sim_disk.cc sim_disk_files.cc sim_vfs.cc
  snapshot_model.cc stream_client.cc stream_network.cc truth.cc view_client.cc warehouse.cc watched_store.cc worker.cc
  world.cc)
target_link_libraries(skep_sim_world
  PUBLIC skep_options skep::testing skep::client_session skep::server_daemon skep::server_duties skep::server_rpc
         skep::storage_compact skep::storage_format skep::storage_meta
         SQLite::SQLite3 skep::arrow absl::strings fmt::fmt)

add_executable(skep_sim main.cc)
target_link_libraries(skep_sim PRIVATE skep_sim_world)
# The run of every build, in two halves for two cores.
foreach(shard 0 1)
  add_test(NAME sim_${shard} COMMAND skep_sim --seeds 1-300 --minutes 20 --shard ${shard}/2)
  set_tests_properties(sim_${shard} PROPERTIES LABELS sim TIMEOUT 900)
endforeach()

skep_test(sim_test SOURCES checks_test.cc foreign_table_test.cc history_test.cc sim_test.cc watch_test.cc world_test.cc DEPS skep_sim_world LABELS "unit;sim")
