# One program for both modules, so that Arrow's headers are compiled and its libraries linked once.
skep_test(client_kafka_iceberg_test PROFILE test_arrow SOURCES *.cc ../iceberg/*.cc
  DEPS skep::client_kafka skep::client_iceberg skep::arrow nlohmann_json::nlohmann_json)
