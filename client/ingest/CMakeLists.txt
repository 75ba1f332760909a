skep_module(client_ingest PROFILE arrow SOURCES *.cc */*.cc
  HOT csv/csv_block.cc csv/csv_source.cc reading/column_types.cc reading/nulls.cc reading/row_filter.cc
      reading/totals.cc source_position.cc value_parser.cc
  PUBLIC skep::client_table absl::synchronization
  PRIVATE skep::arrow absl::strings absl::time fmt::fmt)
