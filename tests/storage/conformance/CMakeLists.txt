skep_test(conformance_test DEPS skep::client ZLIB::ZLIB LABELS conformance)
target_compile_definitions(conformance_test PRIVATE
  SKEP_RESULT_FILE="${CMAKE_BINARY_DIR}/fixture-results.txt")
