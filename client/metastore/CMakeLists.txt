skep_module(client_metastore PROFILE cold
  PUBLIC skep::client_catalog skep::client_hive)
