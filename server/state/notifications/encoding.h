#pragma once

// The stored form of notifications; see docs/internals/store.md. The decoders return nullopt for
// bytes that no encoder wrote.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/state/notifications/notification.h"

namespace skep::state {

std::string EncodeImage(const DatabaseImage& image);
std::string EncodeImage(const TableImage& image);
std::optional<DatabaseImage> DecodeDatabaseImage(std::string_view bytes);
std::optional<TableImage> DecodeTableImage(std::string_view bytes);

// The data of a NotificationRow begins with this, and the notifications follow.
struct BlockHeader {
  bool compressed = false;
  TxnId lowest_commit;  // none if the block has no commit
  TxnId highest_commit;

  void Include(TxnId commit);
};

void AppendNotification(const Notification& notification, std::string& body);
std::string EncodeBlock(const BlockHeader& header, std::string_view body);
// Leaves the body in `data`.
BlockHeader TakeBlockHeader(std::string_view& data);
std::optional<std::vector<Notification>> DecodeBlock(std::string_view data);

}  // namespace skep::state
