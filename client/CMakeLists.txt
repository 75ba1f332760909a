foreach(module ddl session table catalog hive metastore ingest kafka iceberg sql cli examples)
  add_subdirectory(${module})
endforeach()
