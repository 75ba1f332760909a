#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "server/state/catalog/attachment_map.h"
#include "storage/model/id_set.h"

namespace skep::state {

// A directory belongs to a write only if that write has declared its partition. This keeps
// what is needed to tell after an abort. Of a write that has made no such promise nothing is kept,
// so it may have written anywhere. Partitions have their normalized names.
class Declarations {
 public:
  explicit Declarations(AttachmentMap& attachments) : attachments_(&attachments) {}

  // For an open write.
  void Promise(TableId table, WriteId id, Unit& unit);
  bool HasPromised(TableId table, WriteId id) const;
  void Commit(TableId table, WriteId id, Unit& unit);
  void Abort(TableId table, WriteId id, const std::set<std::string>& declared, Unit& unit);

  // For an aborted one that had promised.
  bool WasAborted(TableId table, WriteId id) const;
  bool HadDeclared(TableId table, WriteId id, const std::string& partition) const;
  void Forget(TableId table, const IdSet& ids, Unit& unit);

 private:
  AttachmentMap* attachments_;
};

}  // namespace skep::state
