#include "server/rpc/methods/foreign_write_methods.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "proto/wire/base_wire.h"
#include "server/duties/checks/parallel_lister.h"
#include "server/duties/checks/table_survey.h"
#include "server/duties/restore/write_inspection.h"
#include "server/rpc/ticket.h"
#include "server/rpc/unary.h"
#include "server/state/errors.h"
#include "storage/acid/obsolete.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/properties/ownership.h"
#include "storage/model/remedy.h"
#include "storage/table/record/recorded_files.h"
#include "storage/table/sources.h"

#include "proto/skep/v1/table_service.pb.h"

namespace skep::rpc {
namespace {

// Runs on the pool.
class ForeignWriteSearch {
 public:
  ForeignWriteSearch(const Dependencies& d, state::SweepTarget target)
      : d_(d), target_(std::move(target)) {}

  absl::StatusOr<v1::ListForeignWritesResponse> Run() {
    duties::Refusals refusals;
    const auto survey = duties::SurveyTable(
        d_.fs,
        target_,
        [] { return false; },
        &refusals,
        duties::ParallelLister::kListingsPerRequest);
    if (absl::IsNotFound(survey.status())) return response_;
    SKEP_RETURN_IF_ERROR(survey.status());
    std::vector<duties::ForeignDirectory> suspects;
    SKEP_RETURN_IF_ERROR(d_.port.RunAndWait([&](state::State& state, state::Now, state::Unit&) {
      SKEP_ASSIGN_OR_RETURN(view_, state.catalog().View(target_.id));
      suspects = duties::FindSuspects(state, view_.table, survey);
      AddUnknownPartitions(*survey, state.files().StoredPartitions(target_.id), suspects);
      return absl::OkStatus();
    }));
    SKEP_ASSIGN_OR_RETURN(
        const auto foreign,
        duties::FindForeignDirectories(d_.fs, target_, *survey, view_, std::move(suspects)));
    for (const auto& [partition, name, why, if_older] : foreign) {
      const bool is_unfinished =
          duties::InspectWrite(
              d_.fs, view_.table, PartitionDirectory(target_.location, partition), name) ==
          duties::WriteProgress::kUnfinished;
      Add(is_unfinished ? v1::ForeignWrite::KIND_UNFINISHED : v1::ForeignWrite::KIND_FOREIGN,
          partition,
          name.name,
          why);
    }
    if (foreign.empty()) return response_;
    for (const auto& [partition, found] : *survey)
      SKEP_RETURN_IF_ERROR(AddAborted(partition, found));
    SKEP_RETURN_IF_ERROR(AddUnrecorded(*survey));
    return response_;
  }

 private:
  void Add(v1::ForeignWrite::Kind kind,
           const std::string& partition,
           const std::string& name,
           const std::string& why) {
    if (!added_.emplace(partition, name).second) return;
    v1::ForeignWrite& write = *response_.add_writes();
    write.set_kind(kind);
    write.set_partition(wire::WireText(partition));
    write.set_name(wire::WireText(name));
    write.set_reason(wire::WireText(why));
  }

  // They suspend no table, because no reader looks there.
  void AddUnknownPartitions(const duties::TableSurvey& survey,
                            std::vector<std::string> known,
                            std::vector<duties::ForeignDirectory>& suspects) const {
    std::ranges::sort(known);
    for (const auto& [partition, found] : survey) {
      if (std::ranges::binary_search(known, partition)) continue;
      for (const acid::AcidDir& dir : found.listing.dirs) {
        if (view_.write_ids.IsValid(WriteId(dir.name.max_write_id)))
          suspects.push_back(
              {partition, dir.name, "is in a partition that the table does not have"});
      }
    }
  }

  absl::Status AddAborted(const std::string& partition, const duties::SurveyedDirectory& found) {
    if (!acid::WriteIdsOnDisk(found.listing, IdSet::Of(view_.write_ids.ids.open)).empty()) {
      return WithRemedy(
          state::TableMayNot(
              target_.name, "repair", "a transaction that has written to it must end first"),
          "skepctl show transactions");
    }
    if (acid::SelectAborted(found.listing, view_.write_ids, Visibility()).removals.empty())
      return absl::OkStatus();
    // Only its metadata tells a compaction's base from that of an aborted overwrite.
    SKEP_ASSIGN_OR_RETURN(
        const acid::Listing listing,
        table::ListDirectory(d_.fs, PartitionDirectory(target_.location, partition)));
    for (const acid::Removal& one :
         acid::SelectAborted(listing, view_.write_ids, Visibility()).removals)
      Add(v1::ForeignWrite::KIND_ABORTED, partition, one.name, "counts as aborted in this store");
    return absl::OkStatus();
  }

  // A partition has one range of unrecorded ids, which an adoption widens.
  absl::Status AddUnrecorded(const duties::TableSurvey& survey) {
    std::set<std::string> partitions;
    for (const auto& [partition, name] : added_) partitions.insert(partition);
    return d_.port.RunAndWait([&](state::State& state, state::Now, state::Unit&) -> absl::Status {
      for (const std::string& partition : partitions) {
        SKEP_ASSIGN_OR_RETURN(const auto record, state.files().RecordOf(target_.id, partition));
        for (const acid::AcidDir& dir : survey.at(partition).listing.dirs) {
          const acid::AcidDirName& name = dir.name;
          if (name.statement && view_.write_ids.IsValid(WriteId(name.max_write_id)) &&
              !record.unrecorded.Contains(name.max_write_id) &&
              table::FilesUnder(record.files, name.name).empty())
            Add(v1::ForeignWrite::KIND_UNRECORDED,
                partition,
                name.name,
                "was written by no commit");
        }
      }
      return absl::OkStatus();
    });
  }

  acid::Visibility Visibility() const { return duties::VisibilityOf(view_.table, view_.txns); }

  const Dependencies& d_;
  const state::SweepTarget target_;
  state::TableView view_;
  std::set<std::pair<std::string, std::string>> added_;
  v1::ListForeignWritesResponse response_;
};

absl::Status ListForeignWrites(const Dependencies& d,
                               const v1::ListForeignWritesRequest& request,
                               Context& context,
                               v1::ListForeignWritesResponse*) {
  SKEP_ASSIGN_OR_RETURN(const TableName name, wire::FromProto(request.table(), "table"));
  SKEP_ASSIGN_OR_RETURN(const state::TableInfo table, context.state.catalog().GetTable(name));
  std::optional<state::SweepTarget> target = context.state.files().TargetOf(table.row.id);
  if (!target || !Ownership(table.row).issues_write_ids()) return absl::OkStatus();
  d.pool.Post([&d, target = *std::move(target), ticket = context.Defer(d.port)]() mutable {
    absl::StatusOr<v1::ListForeignWritesResponse> found =
        ForeignWriteSearch(d, std::move(target)).Run();
    found.ok() ? ticket.Reply(*std::move(found)) : ticket.Refuse(found.status());
  });
  return absl::OkStatus();
}

absl::Status AdoptForeignWrites(const Dependencies& d,
                                const v1::AdoptForeignWritesRequest& request,
                                Context& context,
                                v1::AdoptForeignWritesResponse*) {
  state::Adoption adoption{.user = d.user_of(context.call.call.peer())};
  SKEP_ASSIGN_OR_RETURN(adoption.table, wire::FromProto(request.table(), "table"));
  for (const v1::ForeignWrite& write : request.writes()) {
    const auto name = acid::ParseDirName(write.name()).value_or(std::nullopt);
    if (!name || std::max(name->max_write_id, name->visibility.value()) > kMaxForeignId)
      return wire::BadField("writes",
                            Printable(write.name()) + " is no base or delta that can be adopted");
    adoption.directories.push_back(
        {write.partition(),
         {std::max<int64_t>(name->min_write_id, 0), std::max<int64_t>(name->max_write_id, 0)},
         name->visibility});
  }
  for (const v1::IdRange& range : request.aborted())
    adoption.aborted.AddRange(range.first(), range.last());
  return context.state.files().Adopt(adoption, context.now, context.unit);
}

}  // namespace

void AddForeignWriteMethods(const Dependencies& d, loop::Service& service) {
  AddMethod(service, "ListForeignWrites", ListForeignWrites, d);
  AddMethod(service, "AdoptForeignWrites", AdoptForeignWrites, d);
}

}  // namespace skep::rpc
