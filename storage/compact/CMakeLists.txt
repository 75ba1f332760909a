skep_room(storage_compact
  SOURCES bucket_merge.cc calendar_choice.cc clean.cc event_merge.cc event_output.cc input_check.cc job.cc
          manifest.cc plan.cc policy.cc sizes.cc verify.cc
  PUBLIC skep::storage_acid skep::storage_format skep::storage_fs skep::storage_model
         skep::storage_table absl::status absl::statusor
  PRIVATE skep::storage_base skep::arrow fmt::fmt)
