skep_test(storage_meta_test DEPS skep::meta skep::testing_sqlite)
target_compile_definitions(storage_meta_test PRIVATE SKEP_TEST_DIR="${CMAKE_CURRENT_SOURCE_DIR}")
