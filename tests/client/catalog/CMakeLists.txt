# One program for both modules, so that their headers are compiled and their libraries linked once.
skep_test(client_catalog_test SOURCES *.cc ../metastore/*.cc DEPS skep::cli)
