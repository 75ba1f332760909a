skep_test(storage_model_test
  DEPS skep::storage_model)
