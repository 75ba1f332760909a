include(SkepThrift)

skep_thrift_library(skep_proto_hive_types hive)
skep_module(proto_hive
  PUBLIC skep_proto_hive_types skep::storage_model)
