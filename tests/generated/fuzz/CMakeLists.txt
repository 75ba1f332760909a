add_library(skep_fuzz STATIC)
skep_sources(skep_fuzz PROFILE test SOURCES log_*_fuzz.cc orc_fuzz.cc ../../storage/format/made_file.cc)
target_link_libraries(skep_fuzz PUBLIC skep::meta PRIVATE skep::testing skep::orc_proto)
skep_test(fuzz_test SOURCES corpus.cc fuzz_test.cc DEPS skep_fuzz)
target_compile_definitions(fuzz_test PRIVATE SKEP_FUZZ_CORPUS="${CMAKE_CURRENT_SOURCE_DIR}/corpus")

# The parsers of what users and other servers send.
set(parser_libraries skep::cli skep::server skep_server_thrift_service)
skep_test(parser_fuzz_test
  SOURCES corpus.cc parsers_test.cc sql_fuzz.cc row_files_fuzz.cc message_fuzz.cc thrift_fuzz.cc remote_fuzz.cc
  DEPS ${parser_libraries})
target_compile_definitions(parser_fuzz_test PRIVATE SKEP_FUZZ_CORPUS="${CMAKE_CURRENT_SOURCE_DIR}/corpus")

add_executable(make_fuzz_corpus EXCLUDE_FROM_ALL make_corpus.cc orc_corpus.cc ../../storage/format/random_rows.cc)
target_link_libraries(make_fuzz_corpus PRIVATE skep_options skep::testing skep::storage skep::orc_proto skep_fuzz)

# With libFuzzer the same entries, led by coverage: fuzz_<entry> DIR. The fuzzers replace single files of a library with
# instrumented ones, which a batch does not allow.
if(CMAKE_CXX_COMPILER_ID MATCHES "Clang" AND NOT SKEP_SANITIZE AND NOT SKEP_UNITY)
  # Of the code that is fuzzed, once more: with its edges counted, and watched.
  set(instrumented -O1 -g1 -fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=all)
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
    target_link_libraries(fuzz_${name} PRIVATE skep_options skep::meta)
    add_test(NAME fuzz_${name}
             COMMAND fuzz_${name} -runs=20000 -max_len=4096 "${CMAKE_CURRENT_BINARY_DIR}/${name}"
                     "${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name}")
    file(MAKE_DIRECTORY "${CMAKE_CURRENT_BINARY_DIR}/${name}")
    set_tests_properties(fuzz_${name} PROPERTIES LABELS fuzz TIMEOUT 300)
  endforeach()
  file(GLOB_RECURSE format_sources CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/storage/format/*.cc")
  get_target_property(format_libraries skep_storage LINK_LIBRARIES)
  add_library(fuzzed_format OBJECT orc_fuzz.cc ../../storage/format/made_file.cc ${format_sources})
  target_compile_options(fuzzed_format PRIVATE ${instrumented})
  target_link_libraries(fuzzed_format PUBLIC skep::storage ${format_libraries} skep_options)
  target_include_directories(fuzzed_format SYSTEM PRIVATE "${SKEP_LZOKAY_DIR}")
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
  # the libraries.
  function(skep_parser_fuzzers group)
    cmake_parse_arguments(ARG "" "" "ENTRIES;SOURCES" ${ARGN})
    list(TRANSFORM ARG_SOURCES PREPEND "${CMAKE_SOURCE_DIR}/")
    file(GLOB sources CONFIGURE_DEPENDS ${ARG_SOURCES})
    add_library(fuzzed_${group} OBJECT ${group}_fuzz.cc ${sources})
    target_compile_options(fuzzed_${group} PRIVATE ${instrumented})
    target_link_libraries(fuzzed_${group} PUBLIC skep_options skep::testing ${parser_libraries})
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
