skep_test(storage_format_test
  SOURCES fixtures.cc made_file.cc plain_rows.cc random_predicates.cc random_rows.cc slow_rle.cc orc_acid_file_test.cc orc_bloom_test.cc orc_copy_test.cc orc_damage_test.cc orc_decoder_test.cc orc_differential_test.cc orc_encoders_test.cc orc_made_columns_test.cc orc_modes_test.cc orc_prune_test.cc orc_reader_test.cc orc_statistics_merge_test.cc orc_streaming_test.cc orc_tail_test.cc orc_writer_test.cc orc_written_columns_test.cc predicate_test.cc vocabulary_test.cc
  DEPS skep::storage_format skep::orc_proto nlohmann_json::nlohmann_json ZLIB::ZLIB)

# Replaces malloc, which sanitizers do too.
if(NOT SKEP_SANITIZE)
  skep_test(storage_format_memory_test
    SOURCES counted_memory.cc made_file.cc orc_hostile_test.cc orc_memory_test.cc
            "${CMAKE_SOURCE_DIR}/tests/bench/orc/event_batches.cc"
    DEPS skep::storage_format skep::orc_proto)
endif()

# Files of our writer in the reader of ORC's C++ library, and the other way round.
add_executable(exchange_orc_files pyorc/exchange_files.cc random_predicates.cc random_rows.cc)
target_link_libraries(exchange_orc_files PRIVATE skep_options skep::storage_format nlohmann_json::nlohmann_json)
target_compile_options(exchange_orc_files PRIVATE -O1)
add_test(NAME orc_pyorc COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/pyorc/run.sh" "$<TARGET_FILE:exchange_orc_files>"
         "${CMAKE_SOURCE_DIR}/build/deps" 2000)
set_tests_properties(orc_pyorc PROPERTIES LABELS unit SKIP_RETURN_CODE 77 TIMEOUT 600)
