#include "client/metastore/all_write_ids.h"

#include <vector>

#include "storage/base/status_macros.h"

namespace skep::client {
namespace {

// As if all transactions outside [first, last] had committed.
TxnSnapshot InvalidOnlyWithin(TxnSnapshot txns, int64_t first, int64_t last) {
  IdSet outside;
  outside.AddRange(1, first - 1);
  outside.AddRange(last + 1, txns.ids->high);
  ValidIds within = *txns.ids;
  within.aborted = within.aborted.Without(outside);
  std::erase_if(within.open, [&](int64_t id) { return outside.Contains(id); });
  txns.ids = std::move(within);
  return txns;
}

}  // namespace

// The metastore judges write ids by the list of transactions that it is given, and does not shorten
// its answer if one of the table's writers is valid there. So the transactions are asked about in
// ranges, and a range that holds all the writers is halved.
absl::StatusOr<WriteIdSnapshot> GetAllWriteIds(hive::MetastoreClient& metastore,
                                               const TableName& table,
                                               const TxnSnapshot& txns) {
  SKEP_ASSIGN_OR_RETURN(WriteIdSnapshot list, metastore.GetWriteIds(table, txns));
  if (list.ids.IsValid(list.ids.high)) return list;
  SKEP_ASSIGN_OR_RETURN(WriteIdSnapshot all,
                        metastore.GetWriteIds(table, {.ids = ValidIds{.high = txns.ids->high}}));
  if (all.ids.high <= list.ids.high) return list;

  IdSet open = IdSet::Of(all.ids.open);
  for (std::vector<IdSet::Interval> ranges = {{1, txns.ids->high}}; !ranges.empty();) {
    const auto [first, last] = ranges.back();
    ranges.pop_back();
    SKEP_ASSIGN_OR_RETURN(const WriteIdSnapshot part,
                          metastore.GetWriteIds(table, InvalidOnlyWithin(txns, first, last)));
    if (part.ids.high >= all.ids.high) {
      all.ids.aborted = all.ids.aborted.With(part.ids.aborted);
      open = open.With(IdSet::Of(part.ids.open));
    } else if (first < last) {
      const int64_t middle = first + (last - first) / 2;
      ranges.insert(ranges.end(), {{first, middle}, {middle + 1, last}});
    } else {
      return list;  // the table has changed meanwhile
    }
  }
  all.ids.open = open.Ids();
  all.ids.CutAt(all.ids.high);
  return all;
}

}  // namespace skep::client
