skep_module(storage_model SOURCES *.cc */*.cc HOT errors.cc names.cc snapshot.cc
  PUBLIC skep::storage_base absl::btree absl::status absl::statusor
  PRIVATE fmt::fmt nlohmann_json::nlohmann_json)
