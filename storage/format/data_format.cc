#include "storage/format/data_format.h"

#include "storage/format/avro/avro_format.h"
#include "storage/format/file_errors.h"
#include "storage/format/hadoop/hadoop_format.h"
#include "storage/format/orc/orc_format.h"
#include "storage/format/parquet/parquet_format.h"
#include "storage/format/text/line_format.h"
#include "storage/model/hive/hadoop_formats.h"
#include "storage/model/hive/storage_properties.h"

namespace skep::format {
namespace {

class OpaqueFormat final : public DataFormat {
 public:
  explicit OpaqueFormat(const Properties& properties)
      : serde_(PropertyIgnoreCase(properties, kSerdeProperty)),
        input_format_(PropertyIgnoreCase(properties, kInputFormatProperty)) {}

  absl::StatusOr<std::unique_ptr<RowReader>> OpenReader(const std::string& path,
                                                        const std::vector<Column>&) override {
    return Refuse(path);
  }
  absl::StatusOr<std::unique_ptr<RowWriter>> CreateWriter(const std::string& path,
                                                          const std::vector<Column>&) override {
    return Refuse(path);
  }
  absl::StatusOr<std::string> MergeKey(const std::string&) override { return std::string(); }
  absl::Status Merge(const std::vector<std::string>&,
                     const std::string& output,
                     const Poll&) override {
    return Refuse(output);
  }

 private:
  absl::Status Refuse(const std::string& path) const {
    const std::string names = serde_ + (serde_.empty() ? "" : " over ") + input_format_;
    return UnsupportedFile(path,
                           "Skep cannot decode the table's format" +
                               (names.empty() ? "" : " (" + names + ")") +
                               "; it can load and compact such files, but use Hive for their rows");
  }

  const std::string serde_;
  const std::string input_format_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<DataFormat>> MakeDataFormat(fs::FileSystem& fs,
                                                           FileFormat format,
                                                           const Properties& properties,
                                                           uint64_t write_memory) {
  switch (format) {
    case FileFormat::kOrc:
      return MakeOrcFormat(fs, properties, write_memory);
    case FileFormat::kParquet:
      return MakeParquetFormat(fs, properties, write_memory);
    case FileFormat::kAvro:
      return MakeAvroFormat(fs, properties);
    case FileFormat::kText:
      return MakeLineFormat(fs, properties);
    case FileFormat::kOther:
      break;
  }
  if (IsOtherText(PropertyIgnoreCase(properties, kInputFormatProperty),
                  PropertyIgnoreCase(properties, kSerdeProperty)))
    return MakeLineFormat(fs, properties);
  if (HadoopFormatOf(format, properties) != HadoopFormat::kNone)
    return MakeHadoopFormat(fs, properties);
  return std::make_unique<OpaqueFormat>(properties);
}

FileFormat DetectFormat(std::string_view first_bytes) {
  // Text may begin with the same letters, but control bytes follow them in a binary file.
  const bool binary = first_bytes.find('\0') != std::string_view::npos;
  if (first_bytes.starts_with("Obj\x01")) return FileFormat::kAvro;
  if (!binary) return FileFormat::kText;
  if (first_bytes.starts_with("PAR1")) return FileFormat::kParquet;
  if (first_bytes.starts_with("ORC")) return FileFormat::kOrc;
  const bool hadoop = first_bytes.starts_with("SEQ") || first_bytes.starts_with("RCF");
  return hadoop ? FileFormat::kOther : FileFormat::kText;
}

}  // namespace skep::format
