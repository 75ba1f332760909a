# Apache Thrift: the library as skep::thrift, and code generation.
find_program(SKEP_THRIFT thrift REQUIRED)
add_library(skep_thrift INTERFACE)
add_library(skep::thrift ALIAS skep_thrift)

# libparquet exports symbols of another Thrift version and of its own OpenSSL.
if(SKEP_CONDA_PREFIX)  # deploy/setup.sh has renamed them
  target_link_libraries(skep_thrift INTERFACE thrift OpenSSL::SSL)
else()
  # Thrift is linked statically, whole and hidden, and the system's OpenSSL comes first. Link options precede all libraries.
  find_library(SKEP_THRIFT_ARCHIVE libthrift.a REQUIRED)
  target_link_options(skep_thrift INTERFACE
    "LINKER:--push-state,--whole-archive,${SKEP_THRIFT_ARCHIVE},--pop-state,--exclude-libs,libthrift.a"
    "LINKER:--push-state,--no-as-needed,-lssl,-lcrypto,--pop-state")
endif()

# All generated headers, for the linter.
add_custom_target(skep_thrift_headers)

# Compiles NAME.thrift of the current directory into the library `target`. If it has a service, SERVER or CLIENT
# names it and says which side is compiled. Its headers are included as "proto/hive/NAME_types.h" and
# "proto/hive/SERVICE.h".
#
#   skep_thrift_library(skep_proto_hive_service metastore SERVER Metastore DEPS skep_proto_hive_types)
function(skep_thrift_library target name)
  cmake_parse_arguments(ARG "" "SERVER;CLIENT" "DEPS" ${ARGN})
  set(idl "${PROJECT_SOURCE_DIR}/proto/hive")
  set(out "${CMAKE_BINARY_DIR}/generated/proto/hive")
  set(source "${out}/${name}_types.cpp")
  set(header "${out}/${name}_types.h")
  set(trim)
  if(ARG_SERVER OR ARG_CLIENT)
    set(source "${out}/${ARG_SERVER}${ARG_CLIENT}.cpp")
    list(APPEND header "${out}/${ARG_SERVER}${ARG_CLIENT}.h")
    # Thrift always generates both sides. These are the endings of the other side's classes.
    set(unused "Client|_pargs|_presult")
    if(ARG_CLIENT)
      set(unused "ConcurrentClient|Processor|ProcessorFactory|_args|_result")
    endif()
    set(trim COMMAND sed -E -i "/^[^ ].*(${unused})::/,/^}/d" "${source}")
    if(ARG_SERVER)  # only its file declares structures too
      list(APPEND source "${out}/${name}_types.cpp")
    endif()
  endif()
  add_custom_command(
    OUTPUT ${source} ${header}
    COMMAND "${CMAKE_COMMAND}" -E make_directory "${out}"
    COMMAND "${SKEP_THRIFT}" -nowarn --gen cpp:no_skeleton,moveable_types -I "${idl}" -out "${out}"
            "${CMAKE_CURRENT_SOURCE_DIR}/${name}.thrift"
    ${trim}
    DEPENDS ${name}.thrift "${idl}/hive.thrift"
    VERBATIM)
  add_custom_target(${target}_headers DEPENDS ${header})
  add_dependencies(skep_thrift_headers ${target}_headers)
  add_library(${target} STATIC ${source})
  add_dependencies(${target} ${target}_headers)
  if(SKEP_SANITIZE MATCHES "undefined")  # generated code is not ours to check, and stores any number in an enum
    target_compile_options(${target} PRIVATE -fno-sanitize=all)
  endif()
  target_compile_options(${target} PRIVATE -w)
  target_include_directories(${target} SYSTEM PUBLIC "$<BUILD_INTERFACE:${CMAKE_BINARY_DIR}/generated>")
  target_link_libraries(${target} PUBLIC skep::thrift ${ARG_DEPS} PRIVATE skep_options)
endfunction()
