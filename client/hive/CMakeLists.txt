pkg_check_modules(gssapi REQUIRED krb5-gssapi)  # the library is loaded at the first login

skep_thrift_library(skep_client_hive_calls calls CLIENT MetastoreCalls DEPS skep_proto_hive_types)
skep_module(client_hive PROFILE cold
  PUBLIC skep::proto_hive
  PRIVATE skep_client_hive_calls skep::storage_base absl::cleanup absl::strings)
target_include_directories(skep_client_hive SYSTEM PRIVATE ${gssapi_INCLUDE_DIRS})
