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
add_custom_target(skep_orc_proto_headers DEPENDS "${out}/orc.pb.h")
add_dependencies(skep_orc_proto skep_orc_proto_headers)
add_library(skep::orc_proto ALIAS skep_orc_proto)
skep_generated(skep_orc_proto)
target_compile_options(skep_orc_proto PRIVATE $<$<BOOL:${SKEP_QUICK_BUILD}>:-O2>)
target_include_directories(skep_orc_proto SYSTEM PUBLIC "$<BUILD_INTERFACE:${CMAKE_BINARY_DIR}/generated>")
target_link_libraries(skep_orc_proto PUBLIC protobuf::libprotobuf)

skep_module(storage_format PROFILE arrow SOURCES *.cc */*.cc orc/*/*.cc
  HOT arrow_types.cc column_builder.cc convert_out.cc convert_scalar.cc json_text.cc key_set.cc value_text.cc text/*_codec.cc orc/*.cc orc/*/*.cc
      text/line_reader.cc hadoop/binary_cells.cc hadoop/codec.cc hadoop/hadoop_file.cc hadoop/*_reader.cc
  # The loops of the decoders gain a third from being vectorised.
  VECTORIZED orc/encoding/bit_unpack.cc orc/encoding/rle.cc orc/read/read_decimals.cc orc/read/read_numbers.cc
             orc/read/read_text.cc orc/read/read_timestamps.cc orc/read/spread.cc compare_values.cc
  PUBLIC skep::storage_base skep::storage_model skep::storage_fs skep::arrow
  PRIVATE skep::orc_proto skep::parquet PkgConfig::lzma absl::cleanup absl::strings absl::time fmt::fmt
          nlohmann_json::nlohmann_json ZLIB::ZLIB PkgConfig::libdeflate PkgConfig::isal PkgConfig::zstd PkgConfig::lz4 Snappy::snappy)

set(SKEP_LZOKAY_DIR "${PROJECT_SOURCE_DIR}/build/deps/lzokay" CACHE PATH "The source of lzokay; deploy/setup.sh fetches it")
target_sources(skep_storage_format PRIVATE "${SKEP_LZOKAY_DIR}/lzokay.cpp")
set_source_files_properties("${SKEP_LZOKAY_DIR}/lzokay.cpp" PROPERTIES
  COMPILE_OPTIONS "-w;-fno-sanitize=alignment" SKIP_PRECOMPILE_HEADERS ON)
target_include_directories(skep_storage_format SYSTEM PRIVATE "${SKEP_LZOKAY_DIR}")
