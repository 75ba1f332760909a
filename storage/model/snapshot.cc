#include "storage/model/snapshot.h"

#include <algorithm>
#include <iterator>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/quote.h"

namespace skep {

namespace {

// Runs this long print as "a-b" in transaction lists (SER-2).
constexpr int64_t kShortestRun = 5;
constexpr int64_t kMostListedIds = 10'000'000;

bool Has(const std::vector<int64_t>& sorted, int64_t id) {
  return std::binary_search(sorted.begin(), sorted.end(), id);
}

int64_t CountWithin(const std::vector<int64_t>& sorted, int64_t first, int64_t last) {
  return std::upper_bound(sorted.begin(), sorted.end(), last) -
         std::lower_bound(sorted.begin(), sorted.end(), first);
}

// `last - first` fits for every range of a directory name, its size need not.
RangeAnswer AnswerOf(int64_t excluded, int64_t first, int64_t last) {
  if (excluded == 0) return RangeAnswer::kAll;
  return excluded - 1 == last - first ? RangeAnswer::kNone : RangeAnswer::kSome;
}

std::string FormatIds(const IdSet& ids, bool with_runs) {
  std::string text;
  const auto out = std::back_inserter(text);
  for (const auto& [first, last] : ids.intervals()) {
    if (with_runs && last - first + 1 >= kShortestRun) {
      fmt::format_to(out, "{}-{},", first, last);
    } else {
      for (int64_t id = first - 1; id < last;) fmt::format_to(out, "{},", ++id);
    }
  }
  if (!text.empty()) text.pop_back();
  return text;
}

std::string FormatIdFields(const ValidIds& ids, bool with_runs) {
  return fmt::format("{}:{}:{}:{}",
                     ids.high,
                     ids.MinOpen(),
                     FormatIds(IdSet::Of(ids.open), with_runs),
                     FormatIds(ids.aborted, with_runs));
}

// Parses the text of one list; every refusal names the list, the field and the id.
class ListParser {
 public:
  ListParser(std::string_view what, std::string_view text) : what_(what), text_(text) {}

  absl::Status Refuse(std::string_view why) const {
    return MakeError(ErrorReason::kInvalidRequest,
                     fmt::format("{} '{}' {}", what_, Quoted(text_, 200), why),
                     {{"field", std::string(what_)}});
  }

  absl::StatusOr<ValidIds> Fields(std::span<const std::string_view> fields) const {
    ValidIds ids;
    const auto high = ParseInt64(fields[0]);
    if (!high.has_value() || *high < 0) {
      return Refuse(fmt::format("has the high water mark '{}': a number of at least 0 is needed",
                                Printable(fields[0])));
    }
    ids.high = *high;
    if (!fields[1].empty() && !ParseInt64(fields[1]).has_value()) {
      return Refuse(fmt::format("has '{}' as its lowest open id", Printable(fields[1])));
    }
    SKEP_ASSIGN_OR_RETURN(const IdSet open, Ids("open", fields[2], ids.high));
    ids.open = open.Ids();
    SKEP_ASSIGN_OR_RETURN(ids.aborted, Ids("aborted", fields[3], ids.high));
    for (const int64_t id : ids.open) {
      if (ids.IsAborted(id)) return Refuse(fmt::format("lists {} both as open and as aborted", id));
    }
    return ids;
  }

 private:
  absl::StatusOr<IdSet> Ids(std::string_view field, std::string_view text, int64_t high) const {
    IdSet ids;
    if (text.empty()) return ids;
    int64_t before = 0, count = 0;
    for (const std::string_view item : SplitText(text, ',')) {
      const size_t dash = item.find('-', 1);
      const auto first = ParseInt64(item.substr(0, dash));
      const auto last = dash == std::string_view::npos ? first : ParseInt64(item.substr(dash + 1));
      if (!first.has_value() || !last.has_value() || *first < 1 || *first > *last) {
        return Refuse(
            fmt::format("has '{}' in its {} ids: ids are numbers from 1", Printable(item), field));
      }
      if (*first <= before) {
        return Refuse(
            fmt::format("lists {} id {} after {}: ids must ascend", field, *first, before));
      }
      if (*last > high) {
        return Refuse(
            fmt::format("lists {} id {} above its high water mark {}", field, *last, high));
      }
      count += *last - *first + 1;
      if (count > kMostListedIds) {
        return Refuse(
            fmt::format("has with '{}' more than {} {} ids", item, kMostListedIds, field));
      }
      ids.AddRange(*first, *last);
      before = *last;
    }
    return ids;
  }

  std::string_view what_;
  std::string_view text_;
};

}  // namespace

bool ValidIds::IsValid(int64_t id) const {
  return id <= high && !Has(open, id) && !aborted.Contains(id);
}

bool ValidIds::IsAborted(int64_t id) const { return aborted.Contains(id); }

bool ValidIds::IsOpen(int64_t id) const { return Has(open, id); }

int64_t ValidIds::MinOpen() const { return open.empty() ? kNothingOpen : open.front(); }

RangeAnswer ValidIds::RangeValidity(int64_t first, int64_t last) const {
  if (first > high) return RangeAnswer::kNone;
  const int64_t excluded = std::max<int64_t>(0, last - high) + CountWithin(open, first, last) +
                           aborted.CountWithin(first, last);
  return AnswerOf(excluded, first, last);
}

RangeAnswer ValidIds::RangeAborted(int64_t first, int64_t last) const {
  if (first > high) return RangeAnswer::kNone;
  const int64_t count = aborted.CountWithin(first, last);
  if (count == 0) return RangeAnswer::kNone;
  return count - 1 == last - first ? RangeAnswer::kAll : RangeAnswer::kSome;
}

IdSet ValidIds::Shown() const {
  IdSet all;
  all.AddRange(1, high);
  return all.Without(aborted.With(IdSet::Of(open)));
}

void ValidIds::CutAt(int64_t highest) {
  high = std::min(high, highest);
  open.erase(std::ranges::upper_bound(open, high), open.end());
  aborted.RemoveAbove(high);
}

bool TxnSnapshot::IsVisible(TxnId id) const {
  return id.is_none() || id == own || ids->IsValid(id.value());
}

void TxnSnapshot::CutAt(TxnId highest) {
  ValidIds cut = *ids;
  cut.CutAt(highest.value());
  ids = std::move(cut);
}

bool WriteIdSnapshot::IsValid(WriteId id) const {
  return id.value() <= 0 || Has(own, id.value()) || ids.IsValid(id.value());
}

bool WriteIdSnapshot::IsAborted(WriteId id) const { return ids.IsAborted(id.value()); }

RangeAnswer WriteIdSnapshot::RangeValidity(WriteId first, WriteId last) const {
  const int64_t a = first.value();
  const int64_t b = last.value();
  if (role == SnapshotRole::kCompactor)
    return b <= ids.high ? RangeAnswer::kAll : RangeAnswer::kNone;
  if (role == SnapshotRole::kCleaner && b > ids.high) return RangeAnswer::kNone;
  if (own.empty()) return ids.RangeValidity(a, b);
  // Own ids count as valid wherever the list puts them: above its high mark or among its open ids.
  int64_t excluded = std::max<int64_t>(0, b - std::max(ids.high, a - 1)) +
                     CountWithin(ids.open, a, b) + ids.aborted.CountWithin(a, b);
  for (const int64_t id : own) {
    if (id >= a && id <= b && !ids.IsValid(id)) --excluded;
  }
  return AnswerOf(excluded, a, b);
}

RangeAnswer WriteIdSnapshot::RangeAborted(WriteId first, WriteId last) const {
  return ids.RangeAborted(first.value(), last.value());
}

bool WriteIdSnapshot::IsValidBase(WriteId base) const {
  if (base.value() == INT64_MIN) return true;
  return base.value() < ids.MinOpen() && base.value() <= ids.high;
}

IdSet WriteIdSnapshot::Shown() const { return ids.Shown().With(IdSet::Of(own)); }

WriteIdSnapshot WriteIdSnapshot::ForCompactor() const {
  WriteIdSnapshot view = *this;
  view.role = SnapshotRole::kCompactor;
  view.own.clear();
  view.ids.CutAt(ids.open.empty() ? ids.high : ids.open.front() - 1);
  return view;
}

WriteIdSnapshot EverythingVisible() {
  WriteIdSnapshot snapshot;
  snapshot.ids.high = INT64_MAX;
  return snapshot;
}

TxnSnapshot AllTxnsVisible() { return {.ids = ValidIds{.high = INT64_MAX}}; }

std::string FormatTxnList(const TxnSnapshot& snapshot) {
  if (!snapshot.ids->IsOpen(snapshot.own.value())) return FormatIdFields(*snapshot.ids, true);
  ValidIds ids = *snapshot.ids;
  std::erase(ids.open, snapshot.own.value());
  return FormatIdFields(ids, true);
}

absl::StatusOr<TxnSnapshot> ParseTxnList(std::string_view text) {
  if (text.empty()) return AllTxnsVisible();  // SER-3
  const ListParser parser("transaction list", text);
  const std::vector<std::string_view> fields = SplitText(text, ':');
  if (fields.size() != 4) return parser.Refuse("is not of the form HIGH:MIN_OPEN:OPEN,…:ABORTED,…");
  TxnSnapshot snapshot;
  SKEP_ASSIGN_OR_RETURN(snapshot.ids, parser.Fields(fields));
  return snapshot;
}

std::string FormatWriteIdList(const WriteIdSnapshot& snapshot) {
  ValidIds ids = snapshot.ids;
  const int64_t highest_own = snapshot.own.empty() ? 0 : snapshot.own.back();
  while (ids.high < highest_own) ids.open.push_back(++ids.high);
  std::erase_if(ids.open, [&](int64_t id) { return Has(snapshot.own, id); });
  return snapshot.table.ToString() + ":" + FormatIdFields(ids, false);
}

int64_t IdsInText(const WriteIdSnapshot& snapshot) {
  const int64_t up_to_own = snapshot.own.empty() ? 0 : snapshot.own.back() - snapshot.ids.high;
  return std::ssize(snapshot.ids.open) + snapshot.ids.aborted.Count() +
         std::max<int64_t>(0, up_to_own);
}

absl::StatusOr<WriteIdSnapshot> ParseWriteIdList(std::string_view text) {
  const ListParser parser("write id list", text);
  const std::vector<std::string_view> fields = SplitText(text, ':');
  if (fields.size() != 5)
    return parser.Refuse("is not of the form DB.T:HIGH:MIN_OPEN:OPEN,…:ABORTED,…");
  WriteIdSnapshot snapshot;
  if (const auto name = ParseTableName(fields[0]); name.ok()) snapshot.table = *name;
  SKEP_ASSIGN_OR_RETURN(snapshot.ids,
                        parser.Fields(std::span<const std::string_view>(fields).subspan(1)));
  return snapshot;
}

}  // namespace skep
