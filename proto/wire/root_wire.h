#pragma once

#include "storage/model/root_marker.h"

#include "proto/skep/v1/table.pb.h"

namespace skep::wire {

inline void ToProto(const RootMarker& from, v1::RootMarker* to) {
  to->set_root(from.root);
  to->set_id(from.id);
  to->set_generation(from.generation);
}

inline RootMarker FromProto(const v1::RootMarker& from) {
  return {from.root(), from.id(), from.generation()};
}

}  // namespace skep::wire
