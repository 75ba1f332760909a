pkg_check_modules(gssapi REQUIRED IMPORTED_TARGET GLOBAL krb5-gssapi)

skep_thrift_library(skep_proto_metastore_calls calls SERVICE MetastoreCalls DEPS skep_proto_hive_types)
skep_module(proto_metastore PROFILE cold
  PUBLIC skep::proto_hive
  PRIVATE skep_proto_metastore_calls PkgConfig::gssapi absl::cleanup absl::strings)
