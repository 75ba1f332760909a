# Each room is one folder with one CMakeLists.txt; the order is the order of the layers.
foreach(room base model fs remote acid meta format table compact)
  if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/${room}/CMakeLists.txt")
    add_subdirectory(${room})
  endif()
endforeach()
