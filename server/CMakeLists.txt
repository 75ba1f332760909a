foreach(room state loop access duties metastore monitor rpc thrift daemon)
  add_subdirectory(${room})
endforeach()
