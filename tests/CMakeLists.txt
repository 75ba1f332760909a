# tests/ mirrors the rooms; testing/ is what they share.
add_subdirectory(testing)
foreach(area proto storage server client conformance compat e2e interop fuzz layering docs bench sim)
  if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/${area}/CMakeLists.txt")
    add_subdirectory(${area})
  endif()
endforeach()
