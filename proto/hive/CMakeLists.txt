# The sources of this directory are compiled with those of client/hive.
include(SkepThrift)
skep_thrift_library(skep_proto_hive_types hive)
