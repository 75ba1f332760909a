#include "server/rpc/encoded_lists.h"

#include "proto/wire/snapshot_wire.h"

#include "proto/skep/v1/transaction_service.pb.h"

namespace skep::rpc {

EncodedLists::Bytes EncodedLists::Of(const List& list) {
  for (const auto& [kept, bytes] : kept_) {
    if (kept == list) return bytes;
  }
  v1::GetSnapshotResponse response;
  wire::ToProto(*list, response.mutable_txns());
  kept_.emplace_back(list, std::make_shared<const std::string>(response.SerializeAsString()));
  if (kept_.size() > kKept) kept_.pop_front();
  return kept_.back().second;
}

}  // namespace skep::rpc
