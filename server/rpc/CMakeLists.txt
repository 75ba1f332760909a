add_subdirectory(commands)
skep_room(server_rpc
  SOURCES admin_service.cc begin_operation.cc compaction_service.cc encoded_lists.cc event_messages.cc event_service.cc health_service.cc lock_service.cc lock_watch.cc reflection_service.cc services.cc session_service.cc table_changes.cc table_location.cc
          table_service.cc ticket.cc transaction_service.cc write_id_methods.cc
  PUBLIC skep::server_loop skep::proto_wire skep::server_rpc_commands skep::storage_fs
  PRIVATE fmt::fmt)
