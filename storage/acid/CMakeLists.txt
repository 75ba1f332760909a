skep_module(storage_acid HOT *.cc
  PUBLIC skep::storage_model absl::statusor
  PRIVATE skep::storage_base fmt::fmt)
