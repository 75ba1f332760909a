#include "proto/hive/packed_partition.h"

#include "storage/base/transformed.h"

namespace skep::hive {

PackedPartition::PackedPartition(const Partition& whole)
    : shared_(std::make_shared<Partition>(whole)), own_{whole.values, whole.sd.location, {}} {
  own_.fields.createTime = whole.createTime;
  own_.fields.lastAccessTime = whole.lastAccessTime;
  own_.fields.parameters = whole.parameters;
}

const Partition& PackedPartition::Unpack() const {
  shared_->__set_values(own_.values);
  shared_->sd.__set_location(own_.location);
  shared_->__set_createTime(own_.fields.createTime);
  shared_->__set_lastAccessTime(own_.fields.lastAccessTime);
  shared_->__set_parameters(own_.fields.parameters);
  return *shared_;
}

std::vector<Partition> Unpack(const PackedPartitions& partitions) {
  return Transformed(partitions, &PackedPartition::Unpack);
}

}  // namespace skep::hive
