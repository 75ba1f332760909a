skep_test(server_duties_test
  SOURCES *.cc ../../storage/compact/acid_files.cc ../../storage/format/fixtures.cc
  DEPS skep::server ZLIB::ZLIB)
