#include "storage/format/hadoop/hadoop_format.h"

#include <utility>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/format/hadoop/rc_reader.h"
#include "storage/format/hadoop/sequence_reader.h"
#include "storage/model/errors.h"
#include "storage/model/hive/hadoop_formats.h"

namespace skep::format {
namespace {

class ReadOnlyHadoopFormat final : public DataFormat {
 public:
  ReadOnlyHadoopFormat(fs::FileSystem& fs, Properties properties)
      : fs_(fs),
        properties_(std::move(properties)),
        is_rc_(HadoopFormatOf(FileFormat::kOther, properties_) != HadoopFormat::kSequenceFile) {}

  absl::StatusOr<std::unique_ptr<RowReader>> OpenReader(
      const std::string& path, const std::vector<Column>& table_columns) override {
    const auto kind = is_rc_ ? HadoopFile::Kind::kRcFile : HadoopFile::Kind::kSequenceFile;
    SKEP_ASSIGN_OR_RETURN(HadoopFile file, HadoopFile::Open(fs_, path, kind));
    return (is_rc_ ? OpenRcReader : OpenSequenceReader)(
        std::move(file), table_columns, properties_);
  }
  absl::StatusOr<std::unique_ptr<RowWriter>> CreateWriter(const std::string&,
                                                          const std::vector<Column>&) override {
    return RefuseToWrite();
  }
  absl::StatusOr<std::string> MergeKey(const std::string&) override { return std::string(); }
  absl::Status Merge(const std::vector<std::string>&, const std::string&, const Poll&) override {
    return RefuseToWrite();
  }

 private:
  absl::Status RefuseToWrite() const {
    return MakeError(ErrorReason::kNotSupported,
                     fmt::format("Skep reads {} but does not write it. Convert the table with "
                                 "CREATE TABLE new_name STORED AS ORC AS SELECT * FROM old_name",
                                 is_rc_ ? "RCFile" : "SequenceFile"),
                     {{"what", "file format"}});
  }

  fs::FileSystem& fs_;
  const Properties properties_;
  const bool is_rc_;
};

}  // namespace

std::unique_ptr<DataFormat> MakeHadoopFormat(fs::FileSystem& fs, const Properties& properties) {
  return std::make_unique<ReadOnlyHadoopFormat>(fs, properties);
}

}  // namespace skep::format
