skep_module(client_ddl PROFILE cold
  PUBLIC skep::storage_model)
