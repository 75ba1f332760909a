# ORC's metadata messages are generated for this room alone.
find_program(SKEP_PROTOC protoc REQUIRED)
set(out "${CMAKE_BINARY_DIR}/generated/storage/format/orc")
add_custom_command(
  OUTPUT "${out}/orc.pb.cc" "${out}/orc.pb.h"
  COMMAND "${CMAKE_COMMAND}" -E make_directory "${out}"
  COMMAND "${SKEP_PROTOC}" "--proto_path=${CMAKE_CURRENT_SOURCE_DIR}/orc" "--cpp_out=${out}"
          "${CMAKE_CURRENT_SOURCE_DIR}/orc/orc.proto"
  DEPENDS orc/orc.proto
  VERBATIM)
add_library(skep_orc_proto STATIC "${out}/orc.pb.cc")
add_library(skep::orc_proto ALIAS skep_orc_proto)
skep_generated(skep_orc_proto)
target_include_directories(skep_orc_proto SYSTEM PUBLIC "$<BUILD_INTERFACE:${CMAKE_BINARY_DIR}/generated>")
target_link_libraries(skep_orc_proto PUBLIC protobuf::libprotobuf)

skep_room(storage_format
  SOURCES arrow_types.cc calendar.cc convert.cc convert_in.cc convert_out.cc convert_scalar.cc json.cc
          json_text.cc literal.cc partition_json.cc predicate.cc retype.cc temporal.cc timestamp_type.cc
          orc/acid_columns.cc orc/acid_events.cc orc/acid_file.cc orc/acid_metadata.cc orc/bit_unpack.cc
          orc/block_compressor.cc orc/bloom_filter.cc orc/bloom_probe.cc orc/byte_encoder.cc orc/byte_stream.cc orc/chunks.cc
          orc/codec.cc orc/column_reader.cc orc/column_writer.cc orc/decimal_text.cc orc/decimal_writer.cc
          orc/decompress.cc orc/errors.cc orc/int_column_writer.cc orc/int_encoder.cc orc/int_packing.cc
          orc/int_runs.cc orc/memory_budget.cc orc/names.cc orc/nested_writers.cc orc/out_stream.cc orc/plan.cc orc/properties.cc
          orc/prune.cc orc/read_decimals.cc
          orc/read_nested.cc orc/read_numbers.cc orc/read_text.cc orc/read_timestamps.cc orc/reader.cc orc/rle.cc
          orc/row_index.cc orc/scalar_writers.cc orc/spread.cc orc/statistics.cc orc/statistics_merge.cc orc/stripe.cc orc/stripe_copy.cc
          orc/stripe_reader.cc orc/stripe_source.cc orc/stripe_writer.cc orc/tail.cc orc/tail_writer.cc
          orc/text_dictionary.cc orc/text_range.cc orc/text_writer.cc orc/timestamp_writer.cc orc/types.cc
          orc/wire_scan.cc orc/writer.cc orc/zone.cc
  PUBLIC skep::storage_base skep::storage_model skep::storage_fs skep::arrow
  PRIVATE skep::orc_proto absl::strings absl::time fmt::fmt ZLIB::ZLIB PkgConfig::libdeflate PkgConfig::zstd PkgConfig::lz4 Snappy::snappy)

# The loops of the decoders gain a third from being vectorised, which GCC 12 does at this level.
if(NOT SKEP_SANITIZE)
  set_source_files_properties(orc/bit_unpack.cc orc/read_decimals.cc orc/read_numbers.cc orc/read_text.cc orc/read_timestamps.cc
                              orc/rle.cc orc/spread.cc PROPERTIES COMPILE_OPTIONS -O3)
endif()
