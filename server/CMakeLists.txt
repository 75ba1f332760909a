pkg_check_modules(libmariadb REQUIRED IMPORTED_TARGET GLOBAL libmariadb)
pkg_check_modules(prometheus REQUIRED IMPORTED_TARGET GLOBAL prometheus-cpp-core)
add_subdirectory(thrift)

skep_library(server
  PUBLIC skep::wire skep::meta skep::hive absl::hash absl::inlined_vector
  PRIVATE skep_server_thrift_service CLI11::CLI11 gRPC::gpr PkgConfig::libmariadb PkgConfig::prometheus PkgConfig::zstd
          tomlplusplus::tomlplusplus ZLIB::ZLIB)
# MariaDB's header defines many macros with common names.
skep_batch(skep_server mysql metastore/mysql_connection.cc)
skep_batch(skep_server state state)
skep_batch(skep_server duties duties metastore)
skep_batch(skep_server rpc rpc engine loop)
skep_batch(skep_server thrift thrift access discovery)
skep_batch(skep_server daemon daemon monitor EXCLUDE daemon/main.cc)

add_executable(skepd)
skep_sources(skepd SOURCES daemon/main.cc)
set_target_properties(skepd PROPERTIES RUNTIME_OUTPUT_DIRECTORY daemon)
if(CMAKE_BUILD_TYPE STREQUAL "Debug")  # an installed daemon keeps the shared libraries, which get security updates
  include(SkepStartup)
  skep_link_for_fast_start(skepd)
endif()
target_link_libraries(skepd PRIVATE skep::server)
# glibc's allocator takes a fifth of the time of a durable call, for small objects that live as long as a
# transaction. Optional; a sanitizer brings an allocator of its own.
if(SKEP_TCMALLOC AND NOT SKEP_SANITIZE)
  target_link_libraries(skepd PRIVATE "${SKEP_TCMALLOC}")
endif()
