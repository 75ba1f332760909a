skep_test(storage_format_test
  EXCLUDE counted_memory.cc orc_hostile_test.cc orc_memory_test.cc
  DEPS skep::orc_proto ZLIB::ZLIB)

# Replaces malloc, which sanitizers do too.
if(NOT SKEP_SANITIZE)
  skep_test(storage_format_memory_test
    SOURCES counted_memory.cc made_file.cc orc_hostile_test.cc orc_memory_test.cc
            "${CMAKE_SOURCE_DIR}/tests/bench/orc/event_batches.cc"
    DEPS skep::orc_proto)
endif()

# Files of our writer in the reader of ORC's C++ library, and the other way round.
add_executable(exchange_orc_files)
skep_sources(exchange_orc_files PROFILE test SOURCES pyorc/exchange_files.cc random_predicates.cc random_rows.cc)
target_link_libraries(exchange_orc_files PRIVATE skep::testing skep::storage)
skep_suite(orc_pyorc COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/pyorc/run.sh" "$<TARGET_FILE:exchange_orc_files>"
         "${CMAKE_SOURCE_DIR}/build/deps" 200 NEEDS exchange_orc_files TIMEOUT 600)
skep_suite(orc_pyorc_long COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/pyorc/run.sh" "$<TARGET_FILE:exchange_orc_files>"
         "${CMAKE_SOURCE_DIR}/build/deps" 2000
           NEEDS exchange_orc_files LABELS slow TIMEOUT 600)
