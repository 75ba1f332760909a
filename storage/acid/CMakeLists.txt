skep_module(storage_acid
  PUBLIC skep::storage_model absl::statusor
  PRIVATE skep::storage_base fmt::fmt)
