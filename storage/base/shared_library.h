#pragma once

// C libraries that a program need not load at its start, which takes milliseconds for a large one.

#include <atomic>
#include <mutex>

#include <absl/status/status.h>

namespace skep {

// If the program is linked with the library, that copy is used. Thread-safe.
class SharedLibrary {
 public:
  // `symbol` is any of its functions.
  constexpr SharedLibrary(const char* file, const char* symbol) noexcept
      : file_(file), symbol_(symbol) {}

  absl::Status Load();
  // Load must have succeeded.
  void* Find(const char* name);

 private:
  const char* const file_;
  const char* const symbol_;
  std::mutex mutex_;
  bool loaded_ = false;
  void* handle_ = nullptr;
};

// Is called like the function, whose address it looks up once.
template <class Function>
class LibraryFunction {
 public:
  constexpr LibraryFunction(SharedLibrary& library, const char* name) noexcept
      : library_(library), name_(name) {}

  Function* get() const {
    void* address = address_.load(std::memory_order_acquire);
    if (address == nullptr) [[unlikely]]
      address_.store(address = library_.Find(name_), std::memory_order_release);
    return reinterpret_cast<Function*>(address);
  }
  template <class... Arguments>
  auto operator()(Arguments... arguments) const {
    return get()(arguments...);
  }

 private:
  SharedLibrary& library_;
  const char* const name_;
  mutable std::atomic<void*> address_ = nullptr;
};

// Hides the C function `name` in the current namespace.
#define SKEP_LIBRARY_FUNCTION(library, name) \
  inline constinit ::skep::LibraryFunction<decltype(::name)> name(library, #name)

}  // namespace skep
