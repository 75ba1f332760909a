#include "server/duties/root_identity.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/root_markers.h"
#include "storage/fs/storage_fault.h"
#include "storage/model/errors.h"

namespace skep::duties {
namespace {

bool IsDenied(const absl::Status& status) {
  return fs::FaultOf(status) == fs::StorageFault::kDenied;
}

// Begins the ids of a store's markers, so that it knows one that a kill kept it from recording.
std::string MarkerPrefixOf(uint64_t store) { return fmt::format("{:08x}", store & UINT32_MAX); }

}  // namespace

RootIdentity::RootIdentity(fs::FileSystem& fs,
                           Random& random,
                           Store store,
                           RootMarker stored,
                           std::vector<std::string> witnesses)
    : fs_(fs),
      random_(random),
      store_(std::move(store)),
      root_(stored.root),
      marker_(std::move(stored)),
      witnesses_(std::move(witnesses)) {
  if (marker_.id.empty()) was_as_stored_ = false;
}

RootMarker RootIdentity::marker() const {
  const absl::MutexLock lock(&mutex_);
  return marker_;
}

absl::Status RootIdentity::problem() const {
  const absl::MutexLock lock(&mutex_);
  return problem_;
}

void RootIdentity::SetWitnesses(std::vector<std::string> witnesses) {
  const absl::MutexLock lock(&mutex_);
  witnesses_ = std::move(witnesses);
}

absl::Status RootIdentity::Note(const RootMarker& marker, absl::Status outcome) {
  if (!outcome.ok() && !fs::IsUnrecognizedRoot(outcome)) return outcome;
  const absl::MutexLock lock(&mutex_);
  if (marker.id != marker_.id) return outcome;  // it has been accepted meanwhile
  if (outcome.ok() && !problem_.ok()) {
    Log(LogLevel::kInfo, "warehouse.recognized", {{"root", root_}});
  } else if (!outcome.ok() && problem_.ok()) {
    Log(LogLevel::kError,
        "warehouse.unrecognized",
        {{"root", root_}, {"error", MessageOf(outcome)}});
  }
  found_ = outcome.ok();
  problem_ = outcome;
  return outcome;
}

absl::StatusOr<size_t> RootIdentity::CountPresent(const std::vector<std::string>& witnesses,
                                                  size_t enough) {
  size_t present = 0;
  for (size_t i = 0; i < witnesses.size() && present < enough; ++i) {
    absl::Status found = fs_.Stat(witnesses[i]).status();
    if (fs::FaultOf(found) == fs::StorageFault::kUnreachable) return found;
    if (!absl::IsNotFound(found)) ++present;
  }
  return present;
}

RootMarker RootIdentity::FirstMarker() {
  const auto id = fmt::format("{}{:08x}", MarkerPrefixOf(store_.id), random_.NextUint64() >> 32);
  return {.root = root_, .id = id, .generation = 1};
}

absl::Status RootIdentity::CheckNotForeign() {
  {
    const absl::MutexLock lock(&mutex_);
    if (!store_.is_empty || accepted_) return absl::OkStatus();
  }
  const auto ids = fs::ListRootMarkerIds(fs_, root_);
  if (!ids.ok()) return IsDenied(ids.status()) ? absl::OkStatus() : ids.status();
  const auto is_own = [this](const std::string& id) {
    return id.starts_with(MarkerPrefixOf(store_.id)) ||
           std::ranges::count(store_.markers, id, &RootMarker::id) > 0;
  };
  return ids->empty() || std::ranges::any_of(*ids, is_own) ? absl::OkStatus()
                                                           : fs::ForeignRoot(root_);
}

absl::Status RootIdentity::Check() {
  RootMarker marker;
  std::vector<std::string> witnesses;
  {
    const absl::MutexLock lock(&mutex_);
    marker = marker_;
    if (marker.id.empty()) witnesses = witnesses_;
  }
  if (!marker.id.empty()) return Note(marker, fs::CheckRootMarker(fs_, marker));
  if (witnesses.empty() || fs::IsForeignRoot(problem())) return Note(marker, CheckNotForeign());
  SKEP_ASSIGN_OR_RETURN(const size_t present, CountPresent(witnesses, 1));
  if (present > 0) return Note(marker, absl::OkStatus());
  return Note(marker,
              fs::UnrecognizedRoot(root_,
                                   "is not mounted, or is another disk: the directories of its "
                                   "tables are missing, such as " +
                                       Printable(witnesses.front())));
}

absl::Status RootIdentity::CheckUnlessKnown() {
  {
    const absl::MutexLock lock(&mutex_);
    if (found_) return absl::OkStatus();
  }
  return Check();
}

void RootIdentity::PrepareForChange() {
  {
    const absl::MutexLock lock(&mutex_);
    if (!marker_.id.empty() || adoption_tried_) return;
  }
  const absl::MutexLock writing(&writing_);
  // Refresh tries again, and reports a failure.
  if (marker().id.empty() && Check().ok()) AdoptLocked().IgnoreError();
}

// A mount point may hold a few tables, which an earlier release has created there.
absl::Status RootIdentity::AdoptLocked() {
  std::vector<std::string> witnesses;
  {
    const absl::MutexLock lock(&mutex_);
    witnesses = witnesses_;
  }
  const size_t half = (witnesses.size() + 1) / 2;
  SKEP_ASSIGN_OR_RETURN(const size_t present, CountPresent(witnesses, half));
  absl::Status status =
      present < half ? absl::FailedPreconditionError("most directories of its tables are missing")
                     : WriteLocked(FirstMarker());
  const absl::MutexLock lock(&mutex_);
  adoption_tried_ = !absl::IsNotFound(status);
  return status;
}

absl::Status RootIdentity::WriteLocked(const RootMarker& marker) {
  SKEP_RETURN_IF_ERROR(fs::WriteRootMarker(fs_, marker));
  const absl::MutexLock lock(&mutex_);
  marker_ = marker;
  return absl::OkStatus();
}

absl::Status RootIdentity::Refresh(bool advance) {
  const absl::MutexLock writing(&writing_);
  RootMarker next = marker();
  if (next.id.empty()) {
    SKEP_RETURN_IF_ERROR(Check());
    return AdoptLocked();
  }
  const absl::StatusOr<int64_t> found = fs::ReadRootGeneration(fs_, next);
  SKEP_RETURN_IF_ERROR(Note(next, found.status()));
  const bool is_as_stored = std::exchange(next.generation, *found) == *found;
  {
    const absl::MutexLock lock(&mutex_);
    if (!was_as_stored_) was_as_stored_ = is_as_stored;
    marker_ = next;
  }
  ++next.generation;
  return advance ? WriteLocked(next) : absl::OkStatus();
}

bool RootIdentity::WasAsStored() {
  const auto known = [this] {
    const absl::MutexLock lock(&mutex_);
    return was_as_stored_;
  };
  if (!known()) Refresh(/*advance=*/false).IgnoreError();
  return known().value_or(false);
}

// A new id keeps out the storage that was replaced, whatever generation it has reached.
absl::Status RootIdentity::Accept() {
  const absl::MutexLock writing(&writing_);
  if (!marker().id.empty() && Check().ok()) return absl::OkStatus();
  absl::Status written = WriteLocked(FirstMarker());
  if (IsDenied(written)) {
    const absl::MutexLock lock(&mutex_);
    marker_ = {.root = root_};
    accepted_ = true;
  } else if (absl::IsNotFound(written)) {
    return Annotate(written, "the root must exist; if it is gone for good, create it empty");
  } else if (!written.ok()) {
    return written;
  }
  Log(LogLevel::kWarn, "warehouse.accepted", {{"root", root_}});
  return Check().ok() ? absl::OkStatus() : written;
}

}  // namespace skep::duties
