skep_room(server_state
  SOURCES transactions/aborted_intervals.cc compaction/clean_commands.cc transactions/commit_command.cc compaction/compaction_commands.cc
          compaction/compaction_queue.cc compaction/compaction_rules.cc transactions/components.cc transactions/conflicts.cc transactions/end_txn.cc errors.cc events.cc load.cc
          locks/lock_commands.cc locks/lock_deadlock.cc locks/lock_index.cc locks/lock_queries.cc locks/lock_queue.cc locks/lock_rows.cc
          locks/lock_table.cc transactions/open_limit.cc compaction/pins.cc catalog/registry.cc transactions/replicas.cc transactions/replication_commands.cc requests.cc transactions/snapshot_commands.cc state.cc
          catalog/table_commands.cc catalog/table_queries.cc transactions/txn_commands.cc transactions/txn_queries.cc transactions/txn_table.cc
          catalog/view_commands.cc transactions/write_commands.cc transactions/write_ids.cc transactions/write_marks.cc
  PUBLIC skep::storage_model absl::btree absl::flat_hash_map absl::flat_hash_set absl::hash absl::inlined_vector
  PRIVATE fmt::fmt)
