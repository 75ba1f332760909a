#include "storage/compact/file_groups.h"

#include <map>
#include <utility>

#include <arrow/record_batch.h>

#include "storage/acid/markers.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/file_errors.h"
#include "storage/table/plain_files.h"
#include "storage/table/source_errors.h"

namespace skep::compact {
namespace {

absl::StatusOr<int64_t> BucketInName(const std::string& path) {
  const std::string name = fs::BaseName(path);
  const std::optional<int64_t> bucket = ParseInt64(name.substr(0, name.find('_')));
  if (bucket && *bucket >= 0) return *bucket;
  return table::MalformedError(
      path, "is in a bucketed table, but its name does not begin with a bucket (000003_0)");
}

// Passes the file's rows to `writer` unless that is null, and returns their number.
absl::StatusOr<int64_t> ReadRespelled(format::DataFormat& format,
                                      const std::string& path,
                                      const std::vector<Column>& columns,
                                      format::RowWriter* writer,
                                      const Action& poll) {
  SKEP_ASSIGN_OR_RETURN(
      table::PlainFileReader reader,
      table::PlainFileReader::Open(format, path, columns, columns, ColumnMatching::kPosition));
  int64_t rows = 0;
  while (true) {
    SKEP_RETURN_IF_ERROR(poll());
    SKEP_ASSIGN_OR_RETURN(const format::BatchPtr batch, reader.Next());
    if (batch == nullptr) return rows;
    rows += batch->num_rows();
    if (writer != nullptr) SKEP_RETURN_IF_ERROR(Annotate(writer->Append(batch), Printable(path)));
  }
}

absl::Status WriteRespelled(format::DataFormat& format,
                            const FileGroup& group,
                            const std::string& output,
                            const Action& poll) {
  SKEP_ASSIGN_OR_RETURN(const auto writer, format.CreateWriter(output, group.respelled));
  int64_t rows = 0;
  for (const std::string& input : group.inputs) {
    SKEP_ASSIGN_OR_RETURN(const int64_t copied,
                          ReadRespelled(format, input, group.respelled, writer.get(), poll));
    rows += copied;
  }
  SKEP_RETURN_IF_ERROR(writer->Close());
  SKEP_ASSIGN_OR_RETURN(const int64_t written,
                        ReadRespelled(format, output, group.respelled, nullptr, poll));
  return format::CheckMergedCount(output, rows, written);
}

}  // namespace

absl::StatusOr<std::vector<FileGroup>> PlanFileGroups(format::DataFormat& format,
                                                      const std::string& dir,
                                                      const table::Manifest& files,
                                                      const GroupingOptions& options,
                                                      const Action& poll) {
  std::vector<FileGroup> groups;
  std::map<std::pair<int64_t, std::string>, size_t> open;  // group by bucket and merge key
  std::map<int64_t, int64_t> groups_in_bucket;
  for (const auto& [relative, size] : files) {
    if (size == 0 || acid::IsMarkerFile(fs::BaseName(relative))) continue;
    SKEP_RETURN_IF_ERROR(poll());
    const std::string path = fs::JoinPath(dir, relative);
    SKEP_ASSIGN_OR_RETURN(const int64_t bucket,
                          options.bucketed ? BucketInName(path) : absl::StatusOr<int64_t>(0));
    // The key is read for every file, because that also refuses full-ACID files.
    SKEP_ASSIGN_OR_RETURN(const std::string key, format.MergeKey(path));
    size_t index = groups.size();
    if (!key.empty() && !options.sorted && size < options.small_file_bytes) {
      size_t& candidate = open.try_emplace({bucket, key}, index).first->second;
      if (candidate < index && groups[candidate].bytes + size > options.group_bytes) {
        candidate = index;
      }
      index = candidate;
    }
    if (index == groups.size()) {
      const int64_t number = groups_in_bucket[bucket]++;
      groups.push_back({.name = options.bucketed ? table::PlainFileName(bucket, number, path)
                                                 : table::PlainFileName(number, 0, path)});
    }
    groups[index].inputs.push_back(path);
    groups[index].bytes += size;
  }
  return groups;
}

absl::StatusOr<int64_t> WriteFileGroup(fs::FileSystem& fs,
                                       format::DataFormat& format,
                                       const FileGroup& group,
                                       const std::string& output_dir,
                                       const Action& poll) {
  const std::string path = fs::JoinPath(output_dir, group.name);
  if (group.is_copy()) {
    SKEP_RETURN_IF_ERROR(
        fs::CopyAndVerify(fs, group.inputs.front(), path, group.expected, poll).status());
  } else if (group.respelled.empty()) {
    SKEP_RETURN_IF_ERROR(format.Merge(group.inputs, path, poll));
  } else {
    SKEP_RETURN_IF_ERROR(WriteRespelled(format, group, path, poll));
  }
  SKEP_ASSIGN_OR_RETURN(const fs::FileInfo written, fs.Stat(path));
  return written.size;
}

}  // namespace skep::compact
