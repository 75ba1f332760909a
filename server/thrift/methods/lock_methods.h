#pragma once

#include "proto/hive/MetastoreService.h"
#include "server/thrift/caller.h"

namespace skep::thrift {

// UNSPECIFIED for a read.
v1::WriteOperation OperationOf(hive::DataOperationType::type type);

class LockMethods : public virtual hive::MetastoreServiceIf {
 public:
  explicit LockMethods(Caller& caller) : caller_(caller) {}

  void lock(hive::LockResponse& result, const hive::LockRequest& given) override;
  void check_lock(hive::LockResponse& result, const hive::CheckLockRequest& given) override;
  void unlock(const hive::UnlockRequest& given) override;

 private:
  void CheckLockedReads(const hive::LockRequest& given);

  Caller& caller_;
};

}  // namespace skep::thrift
