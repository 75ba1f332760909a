# A profile is a precompiled header together with the level of optimisation that it was built for.
#
#   product   optimised only in a release
#   hot       always optimised, though less under a sanitizer
#   test      never optimised; also has GoogleTest

# By default the header would count as the system's, whose warnings are hidden.
set(CMAKE_PCH_PROLOGUE "")
if(CMAKE_CXX_COMPILER_ID MATCHES "Clang")  # CMake's default also names the header's source, by a path that differs between builds
  set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -Xclang -include-pch -Xclang <PCH_FILE>)
endif()

function(_skep_define_profile name level)
  cmake_parse_arguments(ARG "" "" "HEADERS;DEPS" ${ARGN})
  set(source "${PROJECT_BINARY_DIR}/generated/empty.cc")
  file(CONFIGURE OUTPUT "${source}" CONTENT "")
  add_library(skep_pch_${name} OBJECT EXCLUDE_FROM_ALL "${source}")
  # The header names its own build directory, so it cannot be shared. ccache takes the file beside it for its checksum, and
  # hashes the headers that went into it anyway.
  set_target_properties(skep_pch_${name} PROPERTIES SKEP_OPTIMIZE ${level} CXX_COMPILER_LAUNCHER "")
  foreach(suffix pch gch)
    file(CONFIGURE OUTPUT "CMakeFiles/skep_pch_${name}.dir/cmake_pch.hxx.${suffix}.sum" CONTENT "${name}")
  endforeach()
  target_link_libraries(skep_pch_${name} PRIVATE skep_options skep::arrow absl::statusor nlohmann_json::nlohmann_json ${ARG_DEPS})
  target_precompile_headers(skep_pch_${name} PRIVATE <deploy/cmake/precompiled.h> ${ARG_HEADERS})
endfunction()

function(skep_use_profile target name)
  get_property(level TARGET skep_pch_${name} PROPERTY SKEP_OPTIMIZE)
  set_property(TARGET ${target} PROPERTY SKEP_OPTIMIZE ${level})
  target_link_libraries(${target} PRIVATE "$<BUILD_INTERFACE:skep_options>")
  target_precompile_headers(${target} REUSE_FROM skep_pch_${name})
endfunction()

block()
  file(GLOB services RELATIVE "${PROJECT_SOURCE_DIR}" "${PROJECT_SOURCE_DIR}/proto/skep/v1/*_service.proto")
  list(TRANSFORM services REPLACE "(.*)\\.proto$" "<\\1.pb.h>")
  set(rpc HEADERS <google/protobuf/map_entry.h> <grpcpp/grpcpp.h> ${services} DEPS skep_proto_headers)
  if(NOT SKEP_CONDA_PREFIX)  # its Protobuf no longer has this header
    list(APPEND rpc HEADERS <google/protobuf/map_field_inl.h>)
  endif()
  _skep_define_profile(product ${SKEP_OPTIMIZE} ${rpc})
  _skep_define_profile(hot ${SKEP_OPTIMIZE_HOT} DEPS protobuf::libprotobuf)
  if(SKEP_BUILD_TESTS)
    _skep_define_profile(test -O0 ${rpc} HEADERS <filesystem> <fstream> <random> <gmock/gmock.h> <gtest/gtest.h> DEPS GTest::gmock)
  endif()
endblock()
