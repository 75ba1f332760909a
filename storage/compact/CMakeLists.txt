skep_module(storage_compact PROFILE arrow SOURCES *.cc */*.cc
  HOT bucket_merge.cc event_*.cc inputs.cc key_cursor.cc output_format.cc plan.cc stripe_plan.cc survey.cc upgrade.cc verify.cc
  PUBLIC skep::storage_acid skep::storage_format skep::storage_fs skep::storage_model
         skep::storage_table skep::storage_trash absl::status absl::statusor
  PRIVATE skep::storage_base skep::arrow fmt::fmt)
