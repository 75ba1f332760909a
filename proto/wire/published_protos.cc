#include "proto/wire/published_protos.h"

#include <google/protobuf/descriptor.pb.h>

#include "storage/base/check.h"

namespace skep::wire {

const google::protobuf::DescriptorPool& PublishedProtos() {
  static constexpr unsigned char kDescriptorSet[] = {
#include "descriptor_set.inc"
  };
  static const auto* pool = [] {
    google::protobuf::FileDescriptorSet files;
    SKEP_CHECK(files.ParseFromArray(kDescriptorSet, sizeof(kDescriptorSet)));
    auto* built = new google::protobuf::DescriptorPool;
    for (const auto& file : files.file()) SKEP_CHECK(built->BuildFile(file) != nullptr);
    return built;
  }();
  return *pool;
}

}  // namespace skep::wire
