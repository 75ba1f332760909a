skep_suite(layering COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/check_includes.sh" "${CMAKE_SOURCE_DIR}")
skep_suite(layering_clocks COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/check_clocks.sh" "${CMAKE_SOURCE_DIR}")
# The checks themselves must be able to fail.
skep_suite(layering_catches_violations COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/check_catches.sh" "${CMAKE_CURRENT_SOURCE_DIR}")
if(SKEP_UNITY)
  # All batches are known only at the end of the configuration.
  skep_suite(layering_batches COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/check_batches.py" "${CMAKE_SOURCE_DIR}"
             "$<TARGET_PROPERTY:skep_options,SKEP_BATCHES>")
endif()
