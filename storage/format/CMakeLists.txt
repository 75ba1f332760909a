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
          orc/acid/acid_columns.cc orc/acid/acid_events.cc orc/acid/acid_file.cc orc/acid/acid_metadata.cc orc/encoding/bit_unpack.cc
          orc/encoding/block_compressor.cc orc/bloom_filter.cc orc/read/bloom_probe.cc orc/encoding/byte_encoder.cc orc/encoding/byte_stream.cc orc/encoding/chunks.cc
          orc/encoding/codec.cc orc/read/column_reader.cc orc/write/column_writer.cc orc/encoding/decimal_text.cc orc/write/decimal_writer.cc
          orc/encoding/decompress.cc orc/errors.cc orc/write/int_column_writer.cc orc/encoding/int_encoder.cc orc/encoding/int_packing.cc
          orc/encoding/int_runs.cc orc/write/memory_budget.cc orc/names.cc orc/write/nested_writers.cc orc/encoding/out_stream.cc orc/read/plan.cc orc/properties.cc
          orc/read/prune.cc orc/read/read_decimals.cc
          orc/read/read_nested.cc orc/read/read_numbers.cc orc/read/read_text.cc orc/read/read_timestamps.cc orc/read/reader.cc orc/encoding/rle.cc
          orc/read/row_index.cc orc/write/scalar_writers.cc orc/read/spread.cc orc/statistics.cc orc/write/statistics_merge.cc orc/read/stripe.cc orc/write/stripe_copy.cc
          orc/read/stripe_reader.cc orc/read/stripe_source.cc orc/write/stripe_writer.cc orc/tail.cc orc/write/tail_writer.cc
          orc/write/text_dictionary.cc orc/write/text_range.cc orc/write/text_writer.cc orc/write/timestamp_writer.cc orc/types.cc
          orc/encoding/wire_scan.cc orc/write/writer.cc orc/zone.cc
  PUBLIC skep::storage_base skep::storage_model skep::storage_fs skep::arrow
  PRIVATE skep::orc_proto absl::strings absl::time fmt::fmt ZLIB::ZLIB PkgConfig::libdeflate PkgConfig::zstd PkgConfig::lz4 Snappy::snappy)

# The loops of the decoders gain a third from being vectorised, which GCC 12 does at this level.
if(NOT SKEP_SANITIZE)
  set_source_files_properties(orc/encoding/bit_unpack.cc orc/read/read_decimals.cc orc/read/read_numbers.cc orc/read/read_text.cc orc/read/read_timestamps.cc
                              orc/encoding/rle.cc orc/read/spread.cc PROPERTIES COMPILE_OPTIONS -O3)
endif()
