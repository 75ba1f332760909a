# The quick build optimises only the code that runs for each row.
#
# The linker keeps the first copy of a template that it meets, and most copies are not optimised. So the optimised
# objects of all modules are also gathered in one archive, which programs link before anything else.
if(SKEP_QUICK_BUILD)
  add_library(skep_per_row STATIC EXCLUDE_FROM_ALL)
  set_target_properties(skep_per_row PROPERTIES LINKER_LANGUAGE CXX)
endif()

function(skep_per_row_sources target)
  skep_unity_batches(units ${target}_per_row ${ARGN})
  if(CMAKE_CXX_COMPILER_ID MATCHES "Clang")
    # Clang would reject the precompiled header only because it was built at another level.
    set_source_files_properties(${units} PROPERTIES COMPILE_OPTIONS "-O2;-Xclang;-fno-validate-pch")
  else()
    set_source_files_properties(${units} PROPERTIES COMPILE_OPTIONS -O2 SKIP_PRECOMPILE_HEADERS ON)
  endif()
  target_sources(${target} PRIVATE ${units})
  target_sources(skep_per_row PRIVATE "$<FILTER:$<TARGET_OBJECTS:${target}>,INCLUDE,_per_row>")
endfunction()

function(skep_link_per_row_first target)
  if(SKEP_QUICK_BUILD)
    target_link_options(${target} BEFORE PRIVATE "$<TARGET_FILE:skep_per_row>")
    set_property(TARGET ${target} APPEND PROPERTY LINK_DEPENDS "$<TARGET_FILE:skep_per_row>")
  endif()
endfunction()
