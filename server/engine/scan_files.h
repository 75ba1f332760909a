#pragma once

#include <map>
#include <string>
#include <vector>

#include <absl/status/statusor.h>
#include <absl/synchronization/mutex.h>

#include "storage/model/rows.h"
#include "storage/table/scan.h"

#include "proto/skep/v1/engine_service.pb.h"

namespace skep::rpc {

using FileGroups = std::vector<v1::FileGroup>;

// Tells another program's decoder what Skep's own would find out about the files of a scan, and
// refuses the same files. Thread-safe. The arguments must outlive it.
class ScanFileDescriber {
 public:
  ScanFileDescriber(fs::FileSystem& fs,
                    const TableRow& table,
                    const std::vector<Column>& wanted,
                    const orc::TimeDefaults& time_defaults)
      : fs_(fs), table_(table), wanted_(wanted), time_defaults_(time_defaults) {}

  absl::Status AddGroups(const std::string& partition,
                         const std::vector<table::ScanPiece>& pieces,
                         const WriteIdSnapshot& write_ids,
                         FileGroups& groups);
  // Those of all files so far.
  void AddLayouts(v1::PlanScanResponse& response);

 private:
  absl::Status AddDeletes(const table::ScanPiece& piece, const IdSet& valid, v1::FileGroup& group);
  absl::Status DescribeFile(const table::SourceFile& file,
                            const std::string& dir,
                            const IdSet& valid,
                            v1::ScanFile& to);
  absl::Status DescribePlainFile(format::DataFormat& format,
                                 const std::string& path,
                                 v1::ScanFile& to);
  v1::FileLayout LayoutOf(const orc::Tail& tail) const;
  absl::Status SetLayout(const std::string& path,
                         const std::vector<Column>& stored,
                         v1::FileLayout layout,
                         v1::ScanFile& to);

  fs::FileSystem& fs_;
  const TableRow& table_;
  const std::vector<Column>& wanted_;
  const orc::TimeDefaults& time_defaults_;
  absl::Mutex mutex_;
  std::vector<v1::FileLayout> layouts_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, int32_t> indexes_ ABSL_GUARDED_BY(mutex_);  // by encoded layout
};

}  // namespace skep::rpc
