# README.md says what goes where.
include(SkepPythonTests)
set(areas support generated/sim proto storage server client system generated/workload generated/fuzz
          release/compat release/layering release/docs release/tools)
if(SKEP_SANITIZE MATCHES "thread")
  # The simulation has one thread, and ThreadSanitizer runs out of memory on its fibers.
  list(REMOVE_ITEM areas generated/sim)
endif()
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  list(APPEND areas bench)
endif()
foreach(area IN LISTS areas)
  add_subdirectory(${area})
endforeach()
