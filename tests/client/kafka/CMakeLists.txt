# One program for both modules, so that Arrow's headers are compiled and its libraries linked once.
skep_test(client_kafka_iceberg_test SOURCES *.cc ../iceberg/*.cc DEPS skep::cli)
