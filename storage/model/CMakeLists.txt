skep_room(storage_model
  SOURCES compaction.cc errors.cc field_place.cc hive_type.cc id_set.cc known_properties.cc lock.cc names.cc partition_value.cc quote.cc snapshot.cc snapshot_change.cc snapshot_order.cc stored_state.cc
          table.cc txn.cc
  PUBLIC skep::storage_base absl::btree absl::status absl::statusor
  PRIVATE fmt::fmt)
