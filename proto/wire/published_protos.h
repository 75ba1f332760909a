#pragma once

#include <google/protobuf/descriptor.h>

namespace skep::wire {

// The descriptors of proto/ as clients know them. They differ from the generated pool, where
// google.rpc has a private name (see proto/CMakeLists.txt). Thread-safe.
const google::protobuf::DescriptorPool& PublishedProtos();

}  // namespace skep::wire
