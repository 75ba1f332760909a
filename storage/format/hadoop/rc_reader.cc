#include "storage/format/hadoop/rc_reader.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/format/file_errors.h"
#include "storage/format/hadoop/binary_cells.h"
#include "storage/format/hadoop/writable_input.h"
#include "storage/format/text/line_reader.h"
#include "storage/format/value_text.h"
#include "storage/model/hive/hadoop_formats.h"

namespace skep::format {
namespace {

// One column of a row group, as the group's key describes it.
struct RcColumn {
  int64_t offset = 0;  // from the end of the key
  int64_t stored_size = 0;
  int64_t plain_size = 0;
  std::string_view lengths;  // of the cells; a negative n repeats the last one ~n times

  // Whether `lengths` divides exactly the column's bytes into `rows` cells.
  bool HasCells(int64_t rows) const {
    WritableInput input(lengths);
    int64_t left = plain_size;
    for (int64_t length = -1; !input.rest().empty();) {
      const int64_t number = input.VInt();
      const int64_t count = number < 0 ? ~number : 1;
      if (number >= 0) length = number;
      if (length < 0 || length > plain_size || count > rows) return false;
      rows -= count;
      left -= count * length;
    }
    return input.ok() && rows == 0 && left == 0;
  }
};

// The cells of a column for which HasCells holds.
class RcCells {
 public:
  RcCells() = default;
  RcCells(std::string_view lengths, std::string_view bytes) : lengths_(lengths), bytes_(bytes) {}

  std::string_view Next() {
    while (repeats_ == 0) {
      const int64_t number = lengths_.VInt();
      repeats_ = number < 0 ? ~number : 1;
      if (number >= 0) length_ = number;
    }
    --repeats_;
    return bytes_.Bytes(length_);
  }

 private:
  WritableInput lengths_;
  WritableInput bytes_;
  int64_t length_ = 0;
  int64_t repeats_ = 0;
};

class RcReader final : public RowReader {
 public:
  // Exactly one of `text` and `binary` is set.
  RcReader(HadoopFile file,
           std::vector<Column> columns,
           std::unique_ptr<FieldCodec> text,
           std::optional<BinaryCellDecoder> binary)
      : file_(std::move(file)),
        columns_(std::move(columns)),
        text_(std::move(text)),
        binary_(std::move(binary)) {}

  const std::vector<Column>& columns() const override { return columns_; }

  absl::Status Start(const std::vector<std::string>& names) override {
    std::vector<Column> wanted;
    for (int64_t i = 0; i < std::ssize(columns_); ++i) {
      if (std::ranges::count(names, columns_[i].name) == 0) continue;
      wanted.push_back(columns_[i]);
      if (i < *file_.header().columns) read_.emplace_back().index = i;
    }
    SKEP_RETURN_IF_ERROR(RefuseColumnKinds(wanted, {TypeKind::kTimestampLocalTz}, "RCFile"));
    rows_.emplace(wanted);
    return absl::OkStatus();
  }

  absl::StatusOr<BatchPtr> Next() override {
    int64_t rows = 0;
    for (int64_t bytes = 0; rows < kReadBatchRows && (rows == 0 || bytes < kHadoopBatchBytes);) {
      if (left_in_group_ == 0 && file_.at_end()) break;
      if (left_in_group_ == 0) ReadGroup();
      SKEP_RETURN_IF_ERROR(file_.status());
      const int64_t count = std::min(left_in_group_, kReadBatchRows - rows);
      for (size_t i = 0; i < read_.size(); ++i) {
        SKEP_RETURN_IF_ERROR(Decode(read_[i], count, rows_->column(i)));
        bytes += group_[read_[i].index].plain_size;
      }
      left_in_group_ -= count;
      rows_before_ += count;
      rows += count;
    }
    SKEP_RETURN_IF_ERROR(file_.status());
    return rows == 0 ? nullptr : rows_->Finish(rows);
  }

  // One column without a value proves little.
  std::string warning() const override {
    return text_ != nullptr && read_.size() == columns_.size() && text_->understood_nothing()
               ? "has no field that fits the table's columns, so all its values read as null; "
                 "check the columns and the SerDe in the DDL"
               : "";
  }

 private:
  struct ReadColumn {
    int64_t index = 0;
    RcCells cells;
    std::string buffer;
  };

  // A row group is its size, the plain and the stored size of its key, the key and the columns.
  void ReadGroup() {
    file_.TrySync();
    const int64_t size = file_.ReadInt();
    const int64_t key_size = file_.ReadInt();
    key_ = file_.Decompress(file_.Read(file_.ReadInt()), key_size, &key_buffer_);
    if (!ParseKey(size - key_size)) return file_.Fail("a row group does not match its key");
    // One read covers the wanted columns.
    int64_t begin = 0;
    int64_t end = 0;
    if (!read_.empty()) {
      begin = group_[read_.front().index].offset;
      end = group_[read_.back().index].offset + group_[read_.back().index].stored_size;
    }
    file_.Skip(begin);
    const std::string_view stored = file_.Read(end - begin);
    file_.Skip(size - key_size - end);
    for (ReadColumn& read : read_) {
      if (!file_.status().ok()) return;
      const RcColumn& column = group_[read.index];
      const std::string_view bytes = stored.substr(column.offset - begin, column.stored_size);
      read.cells = {column.lengths, file_.Decompress(bytes, column.plain_size, &read.buffer)};
    }
  }

  bool ParseKey(int64_t columns_size) {
    WritableInput key(key_);
    const auto take_size = [&key] {
      const int64_t size = key.VInt();
      if (size < 0 || size > INT32_MAX) key.Fail();
      return key.ok() ? size : 0;
    };
    left_in_group_ = take_size();
    group_.clear();
    int64_t offset = 0;
    for (int64_t i = 0; i < *file_.header().columns && key.ok(); ++i) {
      const RcColumn column{offset, take_size(), take_size(), key.String()};
      offset += column.stored_size;
      if (i < std::ssize(columns_)) group_.push_back(column);
    }
    const auto has_cells = [&](const ReadColumn& read) {
      return group_[read.index].HasCells(left_in_group_);
    };
    // The first column confirms the count of rows even if none is read.
    return key.done() && offset == columns_size &&
           (group_.empty() || group_[0].HasCells(left_in_group_)) &&
           std::ranges::all_of(read_, has_cells);
  }

  absl::Status Decode(ReadColumn& read, int64_t count, ColumnBuilder& out) {
    for (int64_t i = 0; i < count; ++i) {
      if (text_ != nullptr) {
        text_->ParseField(read.cells.Next(), out);
      } else if (!binary_->Decode(read.cells.Next(), out)) {
        const std::string& name = columns_[read.index].name;
        return MakeError(ReasonOf(binary_->status()),
                         Printable(fmt::format("{}: column `{}`, row {}: {}",
                                               file_.path(),
                                               name,
                                               rows_before_ + i + 1,
                                               MessageOf(binary_->status()))),
                         {{"path", file_.path()}, {"column", name}});
      }
    }
    return absl::OkStatus();
  }

  HadoopFile file_;
  const std::vector<Column> columns_;
  const std::unique_ptr<FieldCodec> text_;
  std::optional<BinaryCellDecoder> binary_;
  std::optional<BatchBuilder> rows_;  // of the wanted columns, of which the file may lack the last
  std::vector<ReadColumn> read_;
  std::string key_;
  std::string key_buffer_;
  std::vector<RcColumn> group_;
  int64_t left_in_group_ = 0;
  int64_t rows_before_ = 0;
};

}  // namespace

absl::StatusOr<std::unique_ptr<RowReader>> OpenRcReader(HadoopFile file,
                                                        const std::vector<Column>& columns,
                                                        const Properties& properties) {
  if (file.header().columns.value_or(-1) < 0)
    return DamagedFile(file.path(), "its header lacks the number of columns");
  for (const char* key : {"skip.header.line.count", "skip.footer.line.count"}) {
    if (ParseInt64(PropertyIgnoreCase(properties, key)) > 0)
      return UnsupportedProperty(file.path(), key);
  }
  if (HadoopFormatOf(FileFormat::kOther, properties) == HadoopFormat::kTextRcFile) {
    SKEP_RETURN_IF_ERROR(CheckTextSettings(file.path(), properties));
    SKEP_ASSIGN_OR_RETURN(auto codec, MakeDelimitedCodec(columns, properties));
    return std::make_unique<RcReader>(std::move(file), columns, std::move(codec), std::nullopt);
  }
  SKEP_ASSIGN_OR_RETURN(auto stored, RcFileColumns(columns, properties));
  SKEP_ASSIGN_OR_RETURN(auto decoder, BinaryCellDecoder::Make(properties));
  return std::make_unique<RcReader>(
      std::move(file), std::move(stored), nullptr, std::move(decoder));
}

}  // namespace skep::format
