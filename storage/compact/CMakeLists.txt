skep_module(storage_compact PROFILE arrow SOURCES *.cc */*.cc
  PER_ROW event_merge.cc event_output.cc key_cursor.cc
  PUBLIC skep::storage_acid skep::storage_format skep::storage_fs skep::storage_model
         skep::storage_table absl::status absl::statusor
  PRIVATE skep::storage_base skep::arrow fmt::fmt)
