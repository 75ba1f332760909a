pkg_check_modules(gssapi REQUIRED krb5-gssapi)  # the library is loaded at the first login

skep_thrift_library(skep_client_hive_calls calls CLIENT MetastoreCalls DEPS skep_proto_hive_types)
skep_library(hive PUBLIC skep_proto_hive_types skep::storage PRIVATE skep_client_hive_calls)
skep_batch(skep_hive all . ../../proto/hive)
target_include_directories(skep_hive SYSTEM PRIVATE ${gssapi_INCLUDE_DIRS})
