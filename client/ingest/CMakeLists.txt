skep_module(client_ingest PROFILE arrow
  PUBLIC skep::client_table absl::synchronization
  PRIVATE skep::arrow absl::strings absl::time fmt::fmt)
