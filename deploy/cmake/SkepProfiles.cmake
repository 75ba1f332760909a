# A compile profile is a precompiled header together with the optimisation level it was built for. Each header is
# built once and shared by all targets of its profile. It holds third-party headers only, so no edit invalidates it.
#
#   core, arrow, rpc             fully optimised; the standard library, Abseil, fmt and JSON, plus Arrow or gRPC
#   cold                         command line and configuration code; lightly optimised except in a release build
#   test, test_arrow, test_rpc   not optimised; as the first three, plus GoogleTest
#
# SKEP_QUICK_BUILD has only core and test, which are not optimised and hold both Arrow and gRPC.

# Not -O0: the linker may pick this code's copy of a template for the hot paths too.
if(CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo" AND NOT SKEP_QUICK_BUILD)
  set(SKEP_COLD_OPTIONS -Og)
endif()

function(_skep_define_profile name)
  cmake_parse_arguments(ARG "" "" "HEADERS;DEPS;OPTIONS" ${ARGN})
  set(source "${PROJECT_BINARY_DIR}/generated/empty.cc")
  file(CONFIGURE OUTPUT "${source}" CONTENT "")
  add_library(skep_pch_${name} OBJECT EXCLUDE_FROM_ALL "${source}")
  target_link_libraries(skep_pch_${name} PRIVATE skep_options absl::statusor nlohmann_json::nlohmann_json ${ARG_DEPS})
  target_compile_options(skep_pch_${name} PRIVATE ${ARG_OPTIONS})
  target_precompile_headers(skep_pch_${name} PRIVATE
    <algorithm> <array> <atomic> <chrono> <deque> <functional> <map> <memory> <optional> <set> <span> <string>
    <string_view> <unordered_map> <variant> <vector> <absl/container/btree_map.h> <absl/functional/any_invocable.h>
    <absl/status/statusor.h> <absl/synchronization/mutex.h> <fmt/format.h> <nlohmann/json.hpp> <thread> ${ARG_HEADERS})
endfunction()

function(skep_use_profile target name)
  if(SKEP_QUICK_BUILD AND name MATCHES "^test")
    set(name test)
  elseif(SKEP_QUICK_BUILD OR (name STREQUAL "cold" AND NOT SKEP_COLD_OPTIONS))
    set(name core)
  endif()
  get_property(options TARGET skep_pch_${name} PROPERTY COMPILE_OPTIONS)
  target_compile_options(${target} PRIVATE ${options})
  target_link_libraries(${target} PRIVATE "$<BUILD_INTERFACE:skep_options>")
  target_precompile_headers(${target} REUSE_FROM skep_pch_${name})
endfunction()

block()
  set(hash <absl/container/flat_hash_map.h> <absl/container/flat_hash_set.h>)
  set(arrow <arrow/api.h> <arrow/util/decimal.h> <google/protobuf/message.h>)
  set(rpc ${hash} <google/protobuf/generated_message_reflection.h> <google/protobuf/map_entry.h>
          <google/protobuf/map_field_inl.h> <google/protobuf/message.h> <grpcpp/grpcpp.h>)
  if(SKEP_CONDA_PREFIX)  # its Protobuf no longer has this header
    list(REMOVE_ITEM rpc <google/protobuf/map_field_inl.h>)
  endif()
  set(core HEADERS ${hash})
  if(SKEP_QUICK_BUILD)
    set(core HEADERS ${arrow} ${rpc} DEPS skep::arrow gRPC::grpc++)
  endif()
  _skep_define_profile(core ${core})
  _skep_define_profile(arrow HEADERS ${arrow} DEPS skep::arrow protobuf::libprotobuf)
  _skep_define_profile(rpc HEADERS ${rpc} DEPS gRPC::grpc++)
  _skep_define_profile(cold OPTIONS ${SKEP_COLD_OPTIONS})
  if(SKEP_BUILD_TESTS)
    set(test HEADERS <filesystem> <fstream> <random> <gmock/gmock.h> <gtest/gtest.h> DEPS GTest::gmock OPTIONS -O0)
    if(NOT SKEP_SANITIZE)
      list(APPEND test $<$<CONFIG:RelWithDebInfo>:-g0>)
    endif()
    _skep_define_profile(test ${test} ${core})
    _skep_define_profile(test_arrow ${test} HEADERS ${arrow} DEPS skep::arrow protobuf::libprotobuf)
    _skep_define_profile(test_rpc ${test} HEADERS ${rpc} DEPS gRPC::grpc++)
  endif()
endblock()
