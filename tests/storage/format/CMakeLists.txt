skep_test(storage_format_test PROFILE test_arrow ALONE plain_rows.cc
  EXCLUDE counted_memory.cc orc_hostile_test.cc orc_memory_test.cc
  DEPS skep::storage_format skep::orc_proto nlohmann_json::nlohmann_json ZLIB::ZLIB)

# Replaces malloc, which sanitizers do too.
if(NOT SKEP_SANITIZE)
  skep_test(storage_format_memory_test PROFILE test_arrow ALONE counted_memory.cc
    SOURCES made_file.cc orc_hostile_test.cc orc_memory_test.cc
            "${CMAKE_SOURCE_DIR}/tests/bench/orc/event_batches.cc"
    DEPS skep::storage_format skep::orc_proto)
endif()

# Files of our writer in the reader of ORC's C++ library, and the other way round.
add_executable(exchange_orc_files)
skep_sources(exchange_orc_files PROFILE test_arrow SOURCES pyorc/exchange_files.cc random_predicates.cc random_rows.cc)
target_link_libraries(exchange_orc_files PRIVATE skep::testing skep::storage_format nlohmann_json::nlohmann_json)
add_test(NAME orc_pyorc COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/pyorc/run.sh" "$<TARGET_FILE:exchange_orc_files>"
         "${CMAKE_SOURCE_DIR}/build/deps" 200)
set_tests_properties(orc_pyorc PROPERTIES LABELS unit SKIP_RETURN_CODE 77 TIMEOUT 600)
add_test(NAME orc_pyorc_long COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/pyorc/run.sh" "$<TARGET_FILE:exchange_orc_files>"
         "${CMAKE_SOURCE_DIR}/build/deps" 2000)
set_tests_properties(orc_pyorc_long PROPERTIES LABELS slow SKIP_RETURN_CODE 77 TIMEOUT 600)
