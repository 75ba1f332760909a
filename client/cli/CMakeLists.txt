# CLI11 is slow to compile: two files see it.
skep_room(client_cli
  SOURCES command_definitions.cc command_line.cc confirm.cc context.cc error_text.cc exit_codes.cc hive_output.cc
          human.cc listing.cc nearest.cc orc_facts.cc orc_text.cc print.cc reply.cc resource.cc text_block.cc text_file.cc tool.cc usage.cc where.cc
          commands/abort_transactions.cc commands/compact.cc commands/dump.cc commands/explain.cc commands/orc.cc commands/read.cc
          commands/release_lock.cc
          commands/show_compactions.cc commands/show_locks.cc commands/show_snapshot.cc commands/show_tables.cc
          commands/show_transactions.cc commands/status.cc commands/tables.cc commands/watch_events.cc
  PUBLIC skep::client_session skep::storage_fs nlohmann_json::nlohmann_json
  PRIVATE skep::client_ddl skep::client_table skep::storage_compact CLI11::CLI11 fmt::fmt)
# Every file of the room handles JSON; its header takes seconds to parse.
target_precompile_headers(skep_client_cli PRIVATE <nlohmann/json.hpp>)
target_compile_definitions(skep_client_cli PRIVATE SKEP_VERSION="${PROJECT_VERSION}")

add_executable(skepctl main.cc)
target_link_libraries(skepctl PRIVATE skep_options skep::client_cli)
