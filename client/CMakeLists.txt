foreach(room ddl session table catalog metastore ingest kafka iceberg sql cli examples)
  add_subdirectory(${room})
endforeach()
