skep_module(storage_base
  PUBLIC absl::status absl::statusor absl::synchronization absl::any_invocable Threads::Threads
  PRIVATE absl::strings spdlog::spdlog fmt::fmt nlohmann_json::nlohmann_json)
