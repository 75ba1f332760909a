pkg_check_modules(gssapi REQUIRED krb5-gssapi)  # the library is loaded at the first login

skep_thrift_library(skep_proto_metastore_calls calls CLIENT MetastoreCalls DEPS skep_proto_hive_types)
skep_module(proto_metastore PROFILE cold
  PUBLIC skep::proto_hive
  PRIVATE skep_proto_metastore_calls skep::storage_base absl::cleanup absl::strings)
target_include_directories(skep_proto_metastore SYSTEM PRIVATE ${gssapi_INCLUDE_DIRS})
