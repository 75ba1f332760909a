skep_module(storage_fs HOT *.cc
  PUBLIC skep::storage_base skep::storage_model
  PRIVATE absl::strings fmt::fmt)
