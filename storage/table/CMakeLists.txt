skep_module(storage_table PROFILE arrow
  PUBLIC absl::flat_hash_map skep::storage_base skep::storage_model skep::storage_fs skep::storage_acid
         skep::storage_format absl::synchronization
  PRIVATE skep::arrow fmt::fmt nlohmann_json::nlohmann_json)
