# Compiles every .proto below this directory. protobuf_generate mixes up subdirectories on CMake 3.25, so the rule is
# written out.
find_program(SKEP_PROTOC protoc REQUIRED)
find_program(SKEP_GRPC_PLUGIN grpc_cpp_plugin REQUIRED)
set(out "${CMAKE_BINARY_DIR}/generated/proto")

file(GLOB_RECURSE protos CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" *.proto)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${protos})

# The descriptors as published, for server reflection.
execute_process(COMMAND "${SKEP_PROTOC}" --include_imports "-o${CMAKE_CURRENT_BINARY_DIR}/descriptor_set" ${protos}
                WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}" COMMAND_ERROR_IS_FATAL ANY)
file(READ "${CMAKE_CURRENT_BINARY_DIR}/descriptor_set" bytes HEX)
string(REGEX REPLACE ".." "0x\\0,\n" bytes "${bytes}")
file(CONFIGURE OUTPUT "${out}/descriptor_set.inc" CONTENT "${bytes}")

set(staged "${CMAKE_CURRENT_BINARY_DIR}/staged")
foreach(proto IN LISTS protos)
  # A program that links the client library may have its own google/rpc protos, and protobuf aborts if a file or message
  # name is registered twice. So our C++ is generated from copies that rename the package; the wire format is the same.
  file(READ "${proto}" text)
  string(REGEX REPLACE "google([./])rpc" "skep\\1google_rpc" text "${text}")
  string(REPLACE "google/rpc" "skep/google_rpc" proto "${proto}")
  file(CONFIGURE OUTPUT "${staged}/${proto}" CONTENT "@text@" @ONLY)

  string(REGEX REPLACE "\\.proto$" "" name "${proto}")
  set(generated "${out}/${name}.pb.cc" "${out}/${name}.pb.h")
  set(grpc_args)
  if(name MATCHES "_service$|^grpc/")
    list(APPEND generated "${out}/${name}.grpc.pb.cc" "${out}/${name}.grpc.pb.h")
    set(grpc_args "--grpc_out=${out}" "--plugin=protoc-gen-grpc=${SKEP_GRPC_PLUGIN}")
    string(APPEND unity_test_stubs "#include \"${name}.grpc.pb.cc\"\n")
  endif()
  add_custom_command(
    OUTPUT ${generated}
    COMMAND "${CMAKE_COMMAND}" -E make_directory "${out}"
    COMMAND "${SKEP_PROTOC}" "--proto_path=${staged}" "--cpp_out=${out}" ${grpc_args}
            "${staged}/${proto}"
    DEPENDS "${staged}/${proto}"
    VERBATIM)
  list(APPEND headers "${out}/${name}.pb.h")

  # One unity batch per top-level directory, so that a client does not link the server's copy of gRPC's protos.
  # protoc gives some static variables the same names in every file.
  string(REGEX MATCH "^[^/]+" batch "${name}")
  string(MAKE_C_IDENTIFIER "${name}" id)
  list(APPEND batches ${batch})
  set(text "#include \"${name}.pb.cc\"\n")
  foreach(variable schemas file_default_instances file_message_globals _static_init2_)
    set(text "#define ${variable} ${variable}_${id}\n${text}#undef ${variable}\n")
  endforeach()
  string(APPEND unity_${batch} "${text}")
endforeach()
add_custom_target(skep_proto_generate DEPENDS ${headers})
add_library(skep_proto_headers INTERFACE)
add_dependencies(skep_proto_headers skep_proto_generate)
# Two roots: our code says "proto/skep/v1/…", generated code says "skep/v1/…".
target_include_directories(skep_proto_headers SYSTEM INTERFACE "${CMAKE_BINARY_DIR}/generated" "${out}")
target_link_libraries(skep_proto_headers INTERFACE gRPC::grpc++)

list(REMOVE_DUPLICATES batches)
foreach(batch IN LISTS batches ITEMS test_stubs)
  file(CONFIGURE OUTPUT "${batch}.cc" CONTENT "${unity_${batch}}")
endforeach()
list(TRANSFORM batches APPEND .cc)

add_library(skep_proto STATIC ${batches})
add_library(skep::proto ALIAS skep_proto)
skep_use_profile(skep_proto product)
target_link_libraries(skep_proto PUBLIC "$<BUILD_INTERFACE:skep_proto_headers>" protobuf::libprotobuf gRPC::grpc++)

# The product calls and serves methods by name, so only tests need gRPC's stubs.
if(SKEP_BUILD_TESTS)
  add_library(skep_proto_stubs STATIC test_stubs.cc)
  add_library(skep::proto_stubs ALIAS skep_proto_stubs)
  skep_use_profile(skep_proto_stubs test)
  target_link_libraries(skep_proto_stubs PUBLIC skep::proto)
endif()

skep_library(wire PUBLIC skep::proto skep::storage PRIVATE OpenSSL::Crypto)
skep_batch(skep_wire all wire)
target_compile_definitions(skep_wire PRIVATE SKEP_VERSION="${PROJECT_VERSION}")
