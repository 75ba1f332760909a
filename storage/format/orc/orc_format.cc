#include "storage/format/orc/orc_format.h"

#include <utility>

#include <arrow/record_batch.h>
#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/format/arrow_files.h"
#include "storage/format/file_errors.h"
#include "storage/format/orc/acid/acid_file.h"

namespace skep::format {
namespace {

class PlainOrcReader final : public RowReader {
 public:
  explicit PlainOrcReader(std::unique_ptr<orc::Reader> reader) : reader_(std::move(reader)) {}

  const std::vector<Column>& columns() const override { return reader_->columns(); }
  absl::Status Start(const std::vector<std::string>& names) override {
    SKEP_ASSIGN_OR_RETURN(stream_, reader_->Read({.columns = names}));
    return absl::OkStatus();
  }
  absl::StatusOr<BatchPtr> Next() override {
    SKEP_ASSIGN_OR_RETURN(const auto batch, stream_->Next());
    return batch == nullptr ? nullptr : batch->rows;
  }

 private:
  const std::unique_ptr<orc::Reader> reader_;
  std::unique_ptr<orc::BatchStream> stream_;
};

class PlainOrcWriter final : public RowWriter {
 public:
  PlainOrcWriter(std::unique_ptr<fs::WritableFile> file,
                 const std::string& path,
                 const std::vector<Column>& columns,
                 const orc::WriterOptions& options)
      : file_(
            std::move(file),
            path,
            columns,
            options,
            [this] { return file_.EndStripe(); },
            orc::RowLayout::kPlain) {}

  absl::Status Append(const BatchPtr& rows) override {
    const int64_t before = file_.summary().rows;
    return RenumberRow(file_.Append({.length = rows->num_rows(), .rows = rows}),
                       [before](int64_t row) { return row - before; });
  }
  absl::Status Close() override {
    SKEP_RETURN_IF_ERROR(file_.WriteTail());
    return file_.file().Close();
  }

 private:
  orc::AcidFile file_;
};

class OrcFormat final : public DataFormat {
 public:
  OrcFormat(fs::FileSystem& fs,
            absl::StatusOr<orc::WriterOptions> options,
            orc::TimeDefaults time_defaults,
            uint64_t write_memory)
      : fs_(fs),
        budget_(write_memory),
        options_(std::move(options)),
        time_defaults_(std::move(time_defaults)) {
    if (options_.ok()) options_->budget = &budget_;
  }

  absl::StatusOr<std::unique_ptr<RowReader>> OpenReader(const std::string& path,
                                                        const std::vector<Column>&) override {
    SKEP_ASSIGN_OR_RETURN(auto reader, Open(path));
    return std::make_unique<PlainOrcReader>(std::move(reader));
  }

  absl::StatusOr<std::unique_ptr<RowWriter>> CreateWriter(
      const std::string& path, const std::vector<Column>& columns) override {
    SKEP_RETURN_IF_ERROR(options_.status());
    SKEP_ASSIGN_OR_RETURN(auto file, fs_.Create(path));
    return std::make_unique<PlainOrcWriter>(std::move(file), path, columns, *options_);
  }

  absl::StatusOr<std::string> MergeKey(const std::string& path) override {
    SKEP_ASSIGN_OR_RETURN(const std::string head, ReadFileHead(fs_, path));
    if (!head.starts_with("ORC")) return std::string();
    SKEP_ASSIGN_OR_RETURN(const auto reader, Open(path));
    const orc::Tail& tail = reader->tail();
    if (tail.root.kind != TypeKind::kStruct) return std::string();
    return fmt::format("{} {}", static_cast<int>(tail.EffectiveCalendar()), tail.root.ToString());
  }

  absl::Status Merge(const std::vector<std::string>& inputs,
                     const std::string& output,
                     const Poll& poll) override {
    SKEP_ASSIGN_OR_RETURN(const auto first, Open(inputs.front()));
    SKEP_ASSIGN_OR_RETURN(orc::WriterOptions options, options_);
    options.calendar = first->tail().EffectiveCalendar();
    SKEP_ASSIGN_OR_RETURN(auto file, fs_.Create(output));
    PlainOrcWriter writer(std::move(file), output, first->columns(), options);
    int64_t rows = 0;
    for (const std::string& path : inputs) {
      SKEP_RETURN_IF_ERROR(poll());
      SKEP_ASSIGN_OR_RETURN(const auto reader, Open(path));
      rows += static_cast<int64_t>(reader->tail().rows);
      SKEP_RETURN_IF_ERROR(CopyRows(*reader, writer));
    }
    SKEP_RETURN_IF_ERROR(writer.Close());
    SKEP_ASSIGN_OR_RETURN(const auto written, Open(output));
    return CheckMergedCount(output, rows, static_cast<int64_t>(written->tail().rows));
  }

 private:
  absl::StatusOr<std::unique_ptr<orc::Reader>> Open(const std::string& path) {
    SKEP_ASSIGN_OR_RETURN(auto file, fs_.OpenForRead(path));
    SKEP_ASSIGN_OR_RETURN(auto reader,
                          orc::OpenReader(std::move(file), {.time_defaults = time_defaults_}));
    if (!reader->is_acid()) return reader;
    return UnsupportedFile(path,
                           "holds full-ACID events, not plain rows; read it through its own table");
  }

  static absl::Status CopyRows(orc::Reader& reader, RowWriter& writer) {
    SKEP_ASSIGN_OR_RETURN(const auto stream, reader.Read({}));
    while (true) {
      SKEP_ASSIGN_OR_RETURN(const auto batch, stream->Next());
      if (batch == nullptr) return absl::OkStatus();
      SKEP_RETURN_IF_ERROR(writer.Append(batch->rows));
    }
  }

  fs::FileSystem& fs_;
  orc::MemoryBudget budget_;
  absl::StatusOr<orc::WriterOptions> options_;  // an error does not stop reading
  const orc::TimeDefaults time_defaults_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<DataFormat>> MakeOrcFormat(fs::FileSystem& fs,
                                                          const Properties& properties,
                                                          uint64_t write_memory) {
  SKEP_ASSIGN_OR_RETURN(orc::TimeDefaults time_defaults, orc::TimeDefaultsOf(properties));
  return std::make_unique<OrcFormat>(
      fs, orc::WriterOptionsOf(properties), std::move(time_defaults), write_memory);
}

}  // namespace skep::format
