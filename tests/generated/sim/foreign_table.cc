#include "tests/generated/sim/foreign_table.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "storage/acid/names.h"
#include "storage/base/check.h"
#include "tests/generated/sim/orc_events.h"

namespace skep::sim {
namespace {

using ForeignEvent = Warehouse::Event;
using ForeignEvents = std::vector<ForeignEvent>;

int64_t WriterOf(const ForeignEvent& event) {
  return (event.deleter.is_none() ? event.row.write_id : event.deleter).value();
}

class ForeignServer {
 public:
  ForeignServer(SimDisk& disk,
                Dice& dice,
                const StoredState& state,
                const std::function<int64_t()>& next_value)
      : disk_(disk), dice_(dice), state_(state), next_value_(next_value) {}

  ForeignTable Write(const std::string& location, const std::vector<std::string>& partitions) {
    table_.location = location;
    table_.highest = dice_.Between(2, 6);
    // The first write stays: it tells the columns.
    if (dice_.OneIn(2)) table_.aborted.insert(dice_.Between(2, table_.highest));
    for (const std::string& partition : partitions) {
      dir_ = Warehouse::DirectoryOf(location, partition);
      Rows& rows = table_.partitions[partition];
      const ForeignEvents events = WritersDo(rows);
      const int64_t upto = dice_.Below(4) == 0 ? 0 : dice_.Between(1, table_.highest);
      const bool inputs_gone = upto > 0 && Compact(events, upto);
      for (int64_t id = inputs_gone ? upto + 1 : 1; id <= table_.highest; ++id) {
        WriteDeltas(events, id, id, TxnId());
      }
    }
    return std::move(table_);
  }

 private:
  ForeignEvents WritersDo(Rows& rows) {
    ForeignEvents events;
    for (int64_t id = 1; id <= table_.highest; ++id) {
      const bool aborted = table_.aborted.contains(id);
      if (rows.size() > 1 && dice_.OneIn(2)) {
        const Row victim = *rows.rbegin();
        events.push_back({victim, WriteId(id)});
        if (!aborted) rows.erase(victim);
      }
      const int64_t number = next_value_();
      const Row row{WriteId(id), number, number};
      events.push_back({row, WriteId()});
      if (!aborted) rows.insert(row);
    }
    return events;
  }

  // True: what it read is gone.
  bool Compact(const ForeignEvents& events, int64_t upto) {
    const TxnId txn = SomeTxn();
    table_.bound = std::max(table_.bound, txn.value());
    const bool minor = dice_.OneIn(2);
    const int64_t fate = dice_.Below(3);
    table_.ambiguous |= fate != 0;
    ForeignEvents merged;
    if (fate == 2) {
      // It died in the middle: nobody may ever see this.
      table_.orphans.insert(txn.value());
      const int64_t number = next_value_();
      merged.push_back({{WriteId(1), number, number}, WriteId()});
    } else {
      merged = Merge(events, upto, minor);
    }
    if (minor) {
      WriteDeltas(merged, 1, upto, txn);
    } else {
      WriteFile(acid::BaseDirName(WriteId(upto), txn), merged);
    }
    return fate == 0;
  }

  ForeignEvents Merge(const ForeignEvents& events, int64_t upto, bool minor) const {
    Rows deleted;
    ForeignEvents merged;
    for (const ForeignEvent& event : events) {
      if (WriterOf(event) > upto || table_.aborted.contains(WriterOf(event))) continue;
      if (!event.deleter.is_none()) deleted.insert(event.row);
      if (minor || event.deleter.is_none()) merged.push_back(event);
    }
    if (!minor) {
      std::erase_if(merged, [&](const ForeignEvent& event) { return deleted.contains(event.row); });
    }
    return merged;
  }

  // A number that means something here, too.
  TxnId SomeTxn() {
    int64_t txn = dice_.Between(1, 200);
    const auto any = [this](const auto& rows) {
      return std::next(rows.begin(), dice_.Below(static_cast<int64_t>(rows.size())))->first.value();
    };
    const int64_t whose = dice_.Below(4);
    if (whose == 0 && !state_.aborted_txns.empty()) txn = any(state_.aborted_txns);
    if (whose == 1 && !state_.txns.empty()) txn = any(state_.txns);
    if (whose == 2) txn = state_.counters.next_txn.value() + dice_.Below(300);
    while (!used_.insert(txn).second) ++txn;
    return TxnId(txn);
  }

  // The events of writers `first` to `last`.
  void WriteDeltas(const ForeignEvents& events, int64_t first, int64_t last, TxnId txn) {
    for (const acid::DirKind kind : {acid::DirKind::kDeleteDelta, acid::DirKind::kDelta}) {
      ForeignEvents some;
      for (const ForeignEvent& event : events) {
        const bool belongs = event.deleter.is_none() == (kind == acid::DirKind::kDelta);
        if (belongs && WriterOf(event) >= first && WriterOf(event) <= last) some.push_back(event);
      }
      const std::optional<int32_t> statement =
          txn.is_none() ? std::optional<int32_t>(0) : std::nullopt;
      if (some.empty()) continue;
      WriteFile(acid::DeltaDirName(kind, WriteId(first), WriteId(last), statement, txn), some);
    }
  }

  void WriteFile(const std::string& name, const ForeignEvents& events) {
    const std::string path = fmt::format("{}/{}/{}", dir_, name, acid::BucketFileName(0));
    const absl::Status written = WriteOrcEvents(disk_, path, events);
    SKEP_CHECK(written.ok());
  }

  SimDisk& disk_;
  Dice& dice_;
  const StoredState& state_;
  const std::function<int64_t()>& next_value_;
  ForeignTable table_;
  std::string dir_;
  std::set<int64_t> used_;
};

}  // namespace

std::string ForeignTable::WriteIdList(const TableName& name) const {
  WriteIdSnapshot list;
  list.table = name;
  list.ids.high = highest;
  list.ids.aborted = IdSet::Of(aborted);
  return FormatWriteIdList(list);
}

std::string ForeignTable::TxnList() const {
  return FormatTxnList({.ids = ValidIds{.high = bound, .aborted = IdSet::Of(orphans)}});
}

ForeignTable WriteForeignTable(SimDisk& disk,
                               Dice& dice,
                               const StoredState& state,
                               const std::function<int64_t()>& next_value,
                               const std::string& location,
                               const std::vector<std::string>& partitions) {
  return ForeignServer(disk, dice, state, next_value).Write(location, partitions);
}

}  // namespace skep::sim
