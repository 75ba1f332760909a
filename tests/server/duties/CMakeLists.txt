skep_test(server_duties_test PROFILE test_arrow
  SOURCES *.cc ../../storage/compact/acid_files.cc ../../storage/format/fixtures.cc
  DEPS skep::server_duties skep::storage_compact skep::storage_table skep::storage_format skep::arrow
       nlohmann_json::nlohmann_json ZLIB::ZLIB fmt::fmt)
