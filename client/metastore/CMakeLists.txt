skep_module(client_metastore PROFILE cold
  PUBLIC skep::client_catalog skep::proto_metastore)
