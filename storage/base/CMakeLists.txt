skep_module(storage_base HOT crc32c.cc text.cc
  PUBLIC absl::status absl::statusor absl::synchronization absl::any_invocable Threads::Threads
  PRIVATE absl::strings spdlog::spdlog fmt::fmt nlohmann_json::nlohmann_json)
if(SKEP_CONDA_PREFIX)
  target_compile_definitions(skep_storage_base PRIVATE SKEP_PORTABLE)
endif()

# Optional: without ISA-L, checksums take several times as long.
find_library(SKEP_ISAL_LIBRARY isal)
if(SKEP_ISAL_LIBRARY)
  target_compile_definitions(skep_storage_base PRIVATE SKEP_HAVE_ISAL)
  target_link_libraries(skep_storage_base PRIVATE "${SKEP_ISAL_LIBRARY}")
endif()
