skep_module(storage_table PROFILE arrow SOURCES *.cc */*.cc
  HOT collect_sources.cc column_mapping.cc delete_set.cc file_scan.cc listing.cc partition_values.cc partition_writer.cc row_filter.cc
      first_layout.cc row_versions.cc scan.cc scan_filter.cc source_reader.cc writer.cc inspect/duplicate_files.cc record/change_planner.cc record/recorded_files.cc rows/bucket_hash.cc rows/row_*.cc rows/z_order.cc
  PUBLIC absl::flat_hash_map skep::storage_base skep::storage_model skep::storage_fs skep::storage_acid
         skep::storage_format absl::synchronization
  PRIVATE skep::arrow absl::strings fmt::fmt nlohmann_json::nlohmann_json)
