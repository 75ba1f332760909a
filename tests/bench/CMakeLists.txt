# Benchmarks are built like tests and run by hand: they measure, they do not judge.
file(GLOB rooms CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" "${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt")
foreach(room ${rooms})
  get_filename_component(folder "${room}" DIRECTORY)
  add_subdirectory("${folder}")
endforeach()
