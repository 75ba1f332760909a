# The library of all modules here but meta, which only the daemon needs.

# ORC's metadata messages.
find_program(SKEP_PROTOC protoc REQUIRED)
set(out "${CMAKE_BINARY_DIR}/generated/storage/format/orc")
add_custom_command(
  OUTPUT "${out}/orc.pb.cc" "${out}/orc.pb.h"
  COMMAND "${CMAKE_COMMAND}" -E make_directory "${out}"
  COMMAND "${SKEP_PROTOC}" "--proto_path=${CMAKE_CURRENT_SOURCE_DIR}/format/orc" "--cpp_out=${out}"
          "${CMAKE_CURRENT_SOURCE_DIR}/format/orc/orc.proto"
  DEPENDS format/orc/orc.proto
  VERBATIM)
add_library(skep_orc_proto STATIC "${out}/orc.pb.cc")
add_custom_target(skep_orc_proto_headers DEPENDS "${out}/orc.pb.h")
add_dependencies(skep_orc_proto skep_orc_proto_headers)
add_library(skep::orc_proto ALIAS skep_orc_proto)
skep_use_profile(skep_orc_proto hot)
target_include_directories(skep_orc_proto SYSTEM PUBLIC "$<BUILD_INTERFACE:${CMAKE_BINARY_DIR}/generated>")
target_link_libraries(skep_orc_proto PUBLIC protobuf::libprotobuf)

skep_library(storage
  PUBLIC skep::arrow absl::any_invocable absl::btree absl::cleanup absl::flat_hash_map absl::flat_hash_set absl::status
         absl::statusor absl::strings absl::synchronization absl::time fmt::fmt nlohmann_json::nlohmann_json Threads::Threads
  PRIVATE skep::arrow_s3 skep::parquet skep::orc_proto CURL::libcurl OpenSSL::Crypto PkgConfig::isal PkgConfig::libdeflate
          PkgConfig::lz4 PkgConfig::lzma PkgConfig::zstd pugixml::pugixml Snappy::snappy spdlog::spdlog ZLIB::ZLIB)

set(SKEP_LZOKAY_DIR "${PROJECT_SOURCE_DIR}/build/deps/lzokay" CACHE PATH "The source of lzokay; deploy/setup.sh fetches it")
include_directories(SYSTEM "${SKEP_LZOKAY_DIR}")
target_sources(skep_storage PRIVATE "${SKEP_LZOKAY_DIR}/lzokay.cpp")
set_source_files_properties("${SKEP_LZOKAY_DIR}/lzokay.cpp" PROPERTIES COMPILE_OPTIONS "-w;-fno-sanitize=alignment")
if(SKEP_CONDA_PREFIX)
  add_compile_definitions(SKEP_PORTABLE)
endif()

skep_batch(skep_storage orc HOT format/orc)
skep_batch(skep_storage files HOT
  base/crc32c.cc base/string_instances.cc base/task_runner.cc base/text.cc model/errors.cc model/names.cc model/snapshot.cc
  fs acid format/arrow_types.cc format/column_builder.cc format/compare_values.cc format/convert_out.cc
  format/convert_scalar.cc format/json_text.cc format/key_set.cc format/value_text.cc format/text/*_codec.cc
  format/text/line_reader.cc format/hadoop/binary_cells.cc format/hadoop/codec.cc format/hadoop/hadoop_file.cc
  format/hadoop/*_reader.cc)
skep_batch(skep_storage rows HOT
  table/collect_sources.cc table/column_mapping.cc table/delete_set.cc table/file_scan.cc table/first_layout.cc
  table/listing.cc table/partition_values.cc table/partition_writer.cc table/row_filter.cc table/row_versions.cc
  table/scan.cc table/scan_filter.cc table/source_reader.cc table/writer.cc table/inspect/duplicate_files.cc
  table/record/change_planner.cc table/record/recorded_files.cc table/rows/bucket_hash.cc table/rows/row_*.cc
  table/rows/z_order.cc compact/bucket_merge.cc compact/event_*.cc compact/inputs.cc compact/key_cursor.cc
  compact/output_format.cc compact/plan.cc compact/stripe_plan.cc compact/survey.cc compact/upgrade.cc compact/verify.cc)
skep_batch(skep_storage rest base model remote format table trash compact)
