#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <string>
#include <utility>

#include "storage/model/snapshot.h"

namespace skep::rpc {

// Lists of transactions as bytes of an answer, made once for all who are given the same list: that
// of one sequence is a megabyte where a hundred thousand transactions are open, and everybody who
// begins asks for it. The last few lists are kept. Confined to the loop's thread.
class EncodedLists {
 public:
  using List = std::shared_ptr<const ValidIds>;
  using Bytes = std::shared_ptr<const std::string>;

  // A list that is as quickly encoded as found.
  static bool IsShort(const ValidIds& list) {
    return list.open.size() + list.aborted.intervals().size() < 256;
  }

  // The fields of GetSnapshotResponse that show the list.
  Bytes Of(const List& list);

 private:
  static constexpr size_t kKept = 4;
  std::deque<std::pair<List, Bytes>> kept_;  // the newest last; each holds its list, so no other
                                             // list can stand at the same address
};

}  // namespace skep::rpc
