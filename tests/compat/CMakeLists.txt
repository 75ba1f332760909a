if(NOT TARGET skepd OR NOT TARGET skepctl)
  return()
endif()

skep_test(compat_test SOURCES *_test.cc
  DEPS skep_e2e skep::client_sql skep::storage_meta protobuf::libprotobuf nlohmann_json::nlohmann_json LABELS e2e)
target_compile_definitions(compat_test PRIVATE SKEP_TEST_DIR="${CMAKE_CURRENT_SOURCE_DIR}"
  SKEP_PROTOC="$<TARGET_FILE:protobuf::protoc>")

find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(environment "SKEPD=$<TARGET_FILE:skepd>" "SKEPCTL=$<TARGET_FILE:skepctl>"
                "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/tables:${PROJECT_SOURCE_DIR}/tests/sql:${PROJECT_SOURCE_DIR}/tests/remote:${PROJECT_SOURCE_DIR}/tests/service"
                ${SKEP_TEST_ENVIRONMENT})
foreach(suite catalog_store transaction_stores commands json_fields python_api)
  add_test(NAME compat_${suite} COMMAND Python3::Interpreter -B -m unittest test_${suite}
           WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
  set_tests_properties(compat_${suite} PROPERTIES LABELS e2e TIMEOUT 900 ENVIRONMENT "${environment}")
endforeach()
