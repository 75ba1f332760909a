#include "storage/base/shared_library.h"

#include <dlfcn.h>

#include <string>

#include "storage/base/check.h"

namespace skep {

absl::Status SharedLibrary::Load() {
  const std::lock_guard lock(mutex_);
  if (loaded_) return absl::OkStatus();
#ifdef SKEP_PORTABLE
  // The packages have their own copy of libNAME, as libskep_NAME.
  handle_ = ::dlopen(std::string(file_).insert(3, "skep_").c_str(), RTLD_LAZY | RTLD_LOCAL);
  loaded_ = handle_ != nullptr;
  if (loaded_) return absl::OkStatus();
#endif
  if (::dlsym(RTLD_DEFAULT, symbol_) != nullptr) {
    handle_ = RTLD_DEFAULT;
  } else if (handle_ = ::dlopen(file_, RTLD_LAZY | RTLD_LOCAL); handle_ == nullptr) {
    const std::string why = ::dlerror();  // NOLINT(concurrency-mt-unsafe): glibc's is per thread
    return absl::FailedPreconditionError("cannot load " + why + "; install Skep again");
  }
  loaded_ = true;
  return absl::OkStatus();
}

void* SharedLibrary::Find(const char* name) {
  const std::lock_guard lock(mutex_);
  void* const address = loaded_ ? ::dlsym(handle_, name) : nullptr;
  SKEP_CHECK(address != nullptr);
  return address;
}

}  // namespace skep
