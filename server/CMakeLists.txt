foreach(module state loop access duties metastore monitor rpc engine thrift discovery daemon)
  add_subdirectory(${module})
endforeach()
