#include "client/sql/statements/writes/landed_files.h"

#include <algorithm>
#include <sstream>

#include <fmt/format.h>

#include "client/session/definitions.h"
#include "client/session/session_impl.h"
#include "client/session/table_alteration.h"
#include "client/sql/syntax/hive_settings.h"
#include "client/table/place_check.h"
#include "proto/wire/base_wire.h"
#include "storage/base/crc32c.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/attachment_keys.h"
#include "storage/model/loaded_file_key.h"
#include "storage/model/properties/undone_writes.h"

namespace skep::sql {
namespace {

// The checksum of the bytes just before `end`.
absl::StatusOr<uint32_t> ChecksumBefore(fs::FileSystem& fs, const std::string& path, int64_t end) {
  constexpr int64_t kBytes = 64 << 10;
  SKEP_ASSIGN_OR_RETURN(const auto file, fs.OpenForRead(path));
  std::string bytes(std::min(end, kBytes), '\0');
  if (end > 0)
    SKEP_RETURN_IF_ERROR(file->ReadAt(end - std::ssize(bytes), std::ssize(bytes), bytes.data()));
  return Crc32c(bytes);
}

absl::Status RemoveIfUnchanged(fs::FileSystem& fs, const LandedFiles::File& file) {
  const absl::StatusOr<fs::FileInfo> now = fs.Stat(file.path);
  if (!now.ok()) return absl::IsNotFound(now.status()) ? absl::OkStatus() : now.status();
  if (now->size != file.info.size || now->modified != file.info.modified)
    return MakeError(ErrorReason::kOperationNotAllowed, "it has changed since it was read");
  SKEP_RETURN_IF_ERROR(fs.RemoveFile(file.path));
  return fs.SyncDirectory(fs::ParentPath(file.path));
}

// The record of a file that stays keeps it from being loaded again.
absl::Status RemoveLoaded(const Environment& environment,
                          const TableName& table,
                          const std::vector<LandedFiles::File>& files) {
  v1::UpdateTableRequest forget;
  wire::ToProto(table, forget.mutable_name());
  absl::Status status;
  for (const LandedFiles::File& file : files) {
    const absl::Status removed = RemoveIfUnchanged(environment.fs, file);
    if (removed.ok() && !file.key.empty()) forget.add_attachments()->set_key(file.key);
    status.Update(Annotate(
        removed, "the rows are committed, but " + Printable(file.path) + " was not removed"));
  }
  // A record without its file does no harm.
  if (!forget.attachments().empty())
    environment.session.impl().Call(std::move(forget)).IgnoreError();
  return status;
}

}  // namespace

absl::Status CarryLoadRecords(Context& context,
                              const client::TableInfo& table,
                              const std::string& from,
                              const std::string& to) {
  if (table.temporary) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const auto records,
                        client::GetAttachments(context.session(), table.name, kLoadedAttachment));
  for (const auto& [key, record] : records) {
    if (std::ranges::count(SplitText(record, '\n'), from) == 0) continue;
    const std::string carried = fmt::format("{}\n{}", record, to);
    SKEP_RETURN_IF_ERROR(client::SetAttachment(context.session(), table.name, key, carried));
  }
  return absl::OkStatus();
}

LandedFiles::LandedFiles(Context& context, const client::TableInfo& table)
    : context_(context),
      table_(table),
      moves_(HiveSettingIs(context.settings.variables, kMoveLoadedFilesSetting, "true")),
      undone_(UndoneWrites(table.properties)) {}

absl::Status LandedFiles::CheckIsNew(const File& file,
                                     std::string_view record,
                                     const IsReplaced& is_replaced) {
  const std::vector<std::string_view> lines = SplitText(record, '\n');
  int64_t size = 0, modified = 0, write_id = 0;
  uint32_t checksum = 0;
  std::istringstream(std::string(lines[0])) >> size >> modified >> checksum >> write_id;
  const bool has_grown = file.info.size > size;
  const bool is_untouched =
      file.info.size == size && file.info.modified.time_since_epoch().count() == modified;
  if (size == 0 || !(has_grown || is_untouched) || undone_.Contains(write_id) ||
      std::all_of(lines.begin() + 1, lines.end(), is_replaced))
    return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const uint32_t now,
                        ChecksumBefore(context_.environment.fs, file.path, size));
  if (now != checksum) return absl::OkStatus();
  return MakeError(
      ErrorReason::kOperationNotAllowed,
      fmt::format("{}{} is already loaded into {}. Remove the loaded files from there{}. To add "
                  "the same rows again, write LOAD DATA LOCAL",
                  has_grown ? "the beginning of " : "",
                  Printable(file.path),
                  table_.name.ToString(),
                  moves_ ? ""
                         : fmt::format(", and SET {}=true to have later loads move their files, "
                                       "as in Hive",
                                       kMoveLoadedFilesSetting)),
      {{"table", table_.name.ToString()}, {"operation", "load"}, {"path", file.path}});
}

absl::Status LandedFiles::CheckMayMove(const std::string& path) {
  const std::string advice = "to copy its files, write LOAD DATA LOCAL";
  SKEP_ASSIGN_OR_RETURN(
      const auto verdicts,
      client::JudgePlaces(
          context_.session(), context_.environment.fs, {path}, {PlaceUse::kReplace, {}, advice}));
  SKEP_RETURN_IF_ERROR(verdicts.at(0).status);
  SKEP_RETURN_IF_ERROR(others_.CheckOutside(path, advice));
  for (const std::string& reader : verdicts[0].readers) {
    if (reader == table_.name.ToString()) {
      return MakeError(
          ErrorReason::kLocationNotAllowed,
          fmt::format("{} is a file of {} already; {}", Printable(path), reader, advice),
          {{"path", path}});
    }
    context_.environment.warn("the rows of " + reader + " change too: it has the same files");
  }
  return absl::OkStatus();
}

absl::Status LandedFiles::Add(const std::string& path, const IsReplaced& is_replaced) {
  fs::FileSystem& fs = context_.environment.fs;
  const std::string place = fs::Locate(fs, path).keys().back();
  if (files_.contains(place)) return absl::OkStatus();
  if (const std::string directory = fs::ParentPath(path);
      moves_ && checked_directories_.insert(directory).second) {
    SKEP_RETURN_IF_ERROR(CheckMayMove(path));
  }
  File& file = files_[place] = {.path = path};
  SKEP_ASSIGN_OR_RETURN(file.info, fs.Stat(path));
  if (table_.temporary) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(file.checksum, ChecksumBefore(fs, path, file.info.size));
  const std::string prefix = LoadedFilePrefix(place);
  SKEP_ASSIGN_OR_RETURN(const auto records,
                        client::GetAttachments(context_.session(), table_.name, prefix));
  // Two loads that do not see each other choose the same number, so only one can commit.
  int64_t number = 0;
  for (const auto& [key, record] : records) {
    SKEP_RETURN_IF_ERROR(CheckIsNew(file, record, is_replaced));
    number = std::max(number, ParseInt64(key.substr(prefix.size())).value_or(0) + 1);
    outdated_.push_back({.key = key});
  }
  file.key = prefix + std::to_string(number);
  if (context_.transactions.NoteLoad(table_.id, place)) return absl::OkStatus();
  return MakeError(ErrorReason::kOperationNotAllowed,
                   fmt::format("this transaction has already loaded {} into {}; to add the same "
                               "rows again, write LOAD DATA LOCAL",
                               Printable(path),
                               table_.name.ToString()),
                   {{"table", table_.name.ToString()}, {"operation", "load"}, {"path", path}});
}

absl::Status LandedFiles::Finish(WriteId write_id, const std::vector<std::string>& partitions) {
  // The records must fit into the commit. Without the names, no overwrite erases them.
  constexpr size_t kMostNameBytes = 1 << 20;
  std::string names = JoinText(partitions, "\n");
  if (partitions.size() > 1 && names.size() * files_.size() > kMostNameBytes)
    names = kUnnamedPartitions;
  fs::FileSystem& fs = context_.environment.fs;
  const std::string own = fs::Locate(fs, table_.location).keys().back();
  client::TableAlteration records{.table = table_.name, .attachments = outdated_};
  std::vector<File> moved;
  for (const auto& [place, file] : files_) {
    if (moves_ && !(table_.temporary && HasPathPrefix(place, own))) moved.push_back(file);
    if (table_.temporary || partitions.empty()) continue;
    records.attachments.push_back(
        {.key = file.key,
         .value = fmt::format("{} {} {} {}\n{}",
                              file.info.size,
                              file.info.modified.time_since_epoch().count(),
                              file.checksum,
                              write_id.value(),
                              names)});
  }
  TransactionControl& transactions = context_.transactions;
  if (!records.attachments.empty()) {
    SKEP_ASSIGN_OR_RETURN(client::Transaction* const transaction, transactions.ForReading());
    transaction->AlterAtCommit(records);
  }
  if (moved.empty()) return absl::OkStatus();
  const auto remove = [&environment = context_.environment, table = table_.name, moved] {
    return RemoveLoaded(environment, table, moved);
  };
  if (transactions.in_block()) {
    transactions.AfterCommit(remove);
    return absl::OkStatus();
  }
  SKEP_RETURN_IF_ERROR(transactions.EndStatement());
  return remove();
}

}  // namespace skep::sql
