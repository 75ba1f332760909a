add_library(skep_fuzz STATIC)
skep_sources(skep_fuzz PROFILE test_arrow SOURCES log_*_fuzz.cc orc_fuzz.cc ../../storage/format/made_file.cc)
target_link_libraries(skep_fuzz PUBLIC skep::storage_meta PRIVATE skep::testing skep::storage_format skep::orc_proto)
skep_test(fuzz_test
  SOURCES corpus.cc fuzz_test.cc
  DEPS skep_fuzz)
target_compile_definitions(fuzz_test PRIVATE SKEP_FUZZ_CORPUS="${CMAKE_CURRENT_SOURCE_DIR}/corpus")

# The parsers of what users and other servers send, in groups with the libraries that they need.
set(sql_libraries skep_client_sql skep_client_sql_engine skep_client_ddl)
set(row_files_libraries skep_client_ingest skep_client_catalog skep_storage_format skep_client_ddl)
set(message_libraries skep_client_kafka skep_client_ddl nlohmann_json::nlohmann_json)
set(thrift_libraries skep_server_thrift skep_server_thrift_service skep_proto_hive)
set(remote_libraries skep_storage_remote)
skep_test(parser_fuzz_test PROFILE test_arrow
  SOURCES corpus.cc parsers_test.cc sql_fuzz.cc row_files_fuzz.cc message_fuzz.cc thrift_fuzz.cc remote_fuzz.cc
  DEPS ${sql_libraries} ${row_files_libraries} ${message_libraries} ${thrift_libraries} ${remote_libraries})
target_compile_definitions(parser_fuzz_test PRIVATE SKEP_FUZZ_CORPUS="${CMAKE_CURRENT_SOURCE_DIR}/corpus")

add_executable(make_fuzz_corpus EXCLUDE_FROM_ALL make_corpus.cc orc_corpus.cc ../../storage/format/random_rows.cc)
target_link_libraries(make_fuzz_corpus PRIVATE skep_options skep::testing skep::storage_format skep::orc_proto skep_fuzz)

# With libFuzzer the same entries, led by coverage: fuzz_<entry> DIR. Its runtime is a package of its own, so it is asked
# for.
include(CheckCXXSourceCompiles)
set(CMAKE_REQUIRED_FLAGS "-fsanitize=fuzzer")
check_cxx_source_compiles(
  "extern \"C\" int LLVMFuzzerTestOneInput(const unsigned char*, unsigned long) { return 0; }" SKEP_HAS_LIBFUZZER)
unset(CMAKE_REQUIRED_FLAGS)
# The fuzzers replace single files of a library with instrumented ones, which a unity batch does not allow.
if(SKEP_HAS_LIBFUZZER AND NOT SKEP_SANITIZE AND NOT SKEP_UNITY)
  # Of the code that is fuzzed, once more: with its edges counted, and watched.
  set(instrumented -fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=all)
  set(log_sources
    log_record_fuzz.cc log_segment_fuzz.cc ${CMAKE_SOURCE_DIR}/storage/meta/log/field_io.cc
    ${CMAKE_SOURCE_DIR}/storage/meta/log/record.cc ${CMAKE_SOURCE_DIR}/storage/meta/log/segment.cc
    ${CMAKE_SOURCE_DIR}/storage/model/stored_state.cc)  # Abseil's B-tree has another layout under ASan
  foreach(entry LogRecord LogSegment)
    string(REGEX REPLACE "([a-z])([A-Z])" "\\1_\\2" name ${entry})
    string(TOLOWER ${name} name)
    add_executable(fuzz_${name} libfuzzer_main.cc ${log_sources})
    target_compile_definitions(fuzz_${name} PRIVATE SKEP_FUZZ_ENTRY=Fuzz${entry})
    target_compile_options(fuzz_${name} PRIVATE ${instrumented})
    target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer,address,undefined)
    target_link_libraries(fuzz_${name} PRIVATE skep_options skep::storage_meta)
    add_test(NAME fuzz_${name}
             COMMAND fuzz_${name} -runs=20000 -max_len=4096 "${CMAKE_CURRENT_BINARY_DIR}/${name}"
                     "${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name}")
    file(MAKE_DIRECTORY "${CMAKE_CURRENT_BINARY_DIR}/${name}")
    set_tests_properties(fuzz_${name} PROPERTIES LABELS fuzz TIMEOUT 300)
  endforeach()
  get_target_property(format_sources skep_storage_format SOURCES)
  get_target_property(format_libraries skep_storage_format LINK_LIBRARIES)
  add_library(fuzzed_format OBJECT orc_fuzz.cc ../../storage/format/made_file.cc ${format_sources})
  target_compile_options(fuzzed_format PRIVATE ${instrumented})
  target_link_libraries(fuzzed_format PUBLIC ${format_libraries} skep_options)
  foreach(entry OrcFile OrcTail OrcColumn OrcStripeFooter OrcIntegers OrcBytes)
    string(REGEX REPLACE "([a-z])([A-Z])" "\\1_\\2" name ${entry})
    string(TOLOWER ${name} name)
    add_executable(fuzz_${name} libfuzzer_main.cc)
    target_compile_definitions(fuzz_${name} PRIVATE SKEP_FUZZ_ENTRY=Fuzz${entry})
    target_compile_options(fuzz_${name} PRIVATE ${instrumented})
    target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer,address,undefined)
    target_link_libraries(fuzz_${name} PRIVATE fuzzed_format)
    add_test(NAME fuzz_${name}
             COMMAND fuzz_${name} -runs=20000 -max_len=16384 -rss_limit_mb=2048 "${CMAKE_CURRENT_BINARY_DIR}/${name}"
                     "${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name}")
    file(MAKE_DIRECTORY "${CMAKE_CURRENT_BINARY_DIR}/${name}")
    set_tests_properties(fuzz_${name} PROPERTIES LABELS fuzz TIMEOUT 300)
  endforeach()

  # A program for each of ENTRIES in `group`_fuzz.cc. SOURCES are instrumented, and take the place of their objects in
  # the group's libraries.
  function(skep_parser_fuzzers group)
    cmake_parse_arguments(ARG "" "" "ENTRIES;SOURCES" ${ARGN})
    list(TRANSFORM ARG_SOURCES PREPEND "${CMAKE_SOURCE_DIR}/")
    file(GLOB sources CONFIGURE_DEPENDS ${ARG_SOURCES})
    add_library(fuzzed_${group} OBJECT ${group}_fuzz.cc ${sources})
    target_compile_options(fuzzed_${group} PRIVATE ${instrumented})
    target_link_libraries(fuzzed_${group} PUBLIC skep_options skep::testing ${${group}_libraries})
    foreach(entry ${ARG_ENTRIES})
      string(REGEX REPLACE "([a-z0-9])([A-Z])" "\\1_\\2" name ${entry})
      string(TOLOWER ${name} name)
      add_executable(fuzz_${name} libfuzzer_main.cc)
      target_compile_definitions(fuzz_${name} PRIVATE SKEP_FUZZ_ENTRY=Fuzz${entry})
      target_compile_options(fuzz_${name} PRIVATE ${instrumented})
      target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer,address,undefined)
      target_link_libraries(fuzz_${name} PRIVATE fuzzed_${group})
      add_test(NAME fuzz_${name}
               COMMAND fuzz_${name} -runs=20000 -max_len=4096 -timeout=20 "${CMAKE_CURRENT_BINARY_DIR}/${name}"
                       "${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name}")
      file(MAKE_DIRECTORY "${CMAKE_CURRENT_BINARY_DIR}/${name}")
      set_tests_properties(fuzz_${name} PROPERTIES LABELS fuzz TIMEOUT 900
                           ENVIRONMENT "LSAN_OPTIONS=suppressions=${CMAKE_SOURCE_DIR}/tests/lsan.supp")
    endforeach()
  endfunction()
  skep_parser_fuzzers(sql ENTRIES Sql Ddl SOURCES client/ddl/*.cc client/sql/syntax/*.cc client/sql/translate/*.cc)
  skep_parser_fuzzers(row_files ENTRIES Csv Json Avro SequenceFile RcFile HiveExport
    SOURCES client/catalog/hive_export.cc client/ingest/csv/csv_*.cc client/ingest/json_source.cc client/ingest/reading/*.cc
            client/ingest/spellings.cc client/ingest/text_input.cc client/ingest/value_parser.cc storage/format/avro/*.cc storage/format/text/*.cc
            storage/format/hadoop/*.cc)
  skep_parser_fuzzers(message ENTRIES Message
    SOURCES client/kafka/decode/connect_*.cc client/kafka/decode/change_event.cc client/kafka/decode/document_rows.cc
            client/kafka/decode/exact_values.cc client/kafka/decode/message_decoder.cc client/kafka/decode/payload_decoder.cc
            client/kafka/placeholder.cc)
  skep_parser_fuzzers(thrift ENTRIES Thrift Token Notifications
    SOURCES server/thrift/bounded_protocol.cc proto/hive/table_conversion.cc server/thrift/tokens/*.cc
            client/hive/sasl_transport.cc server/state/notifications/encoding.cc server/thrift/events/hive_events.cc)
  # Thrift stores whatever number arrives in an enum, and checks it afterwards.
  target_compile_options(fuzzed_thrift PRIVATE -fno-sanitize=enum)
  skep_parser_fuzzers(remote ENTRIES S3Reply CloudReply WebhdfsReply SOURCES storage/remote/*/*_reply.cc)
endif()
