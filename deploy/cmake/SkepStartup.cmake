# Shortens the start of a program, most of which is the dynamic loader's search for symbols. Call it before the
# program's other libraries are linked.
function(skep_link_for_fast_start target)
  if(SKEP_SANITIZE OR NOT SKEP_USE_MOLD)
    return()
  endif()
  # The loader searches libraries in link order, so those that define the most symbols come first.
  if(SKEP_CONDA_PREFIX)
    target_link_options(${target} PRIVATE -lgrpc -lprotobuf)
  endif()
  if(SKEP_ARROW_FROM_WHEEL)
    target_link_options(${target} PRIVATE "${ArrowWheel_arrow_LIBRARY}" -lstdc++ "${ArrowWheel_arrow_s3_LIBRARY}")
  endif()
  # gRPC, Protobuf and Abseil are some fifty shared libraries. mold takes a symbol from the first file that has it, so
  # the archives win, and --as-needed drops the shared libraries that other targets bring.
  get_target_property(grpc gRPC::grpc LOCATION)
  cmake_path(GET grpc PARENT_PATH directory)
  file(GLOB abseil "${directory}/libabsl_*.a")
  set(archives grpc++ grpc gpr upb address_sorting protobuf re2 cares)
  list(TRANSFORM archives REPLACE ".+" "${directory}/lib\\0.a")
  foreach(archive IN LISTS archives ITEMS "${directory}/libabsl_base.a")
    if(NOT EXISTS "${archive}")
      return()
    endif()
  endforeach()
  target_link_libraries(${target} PRIVATE ${archives} ${abseil} OpenSSL::SSL ZLIB::ZLIB)
  target_link_options(${target} PRIVATE LINKER:--as-needed,--gc-sections)
endfunction()
