#include "storage/format/hadoop/sequence_reader.h"

#include <optional>
#include <utility>

#include "storage/base/status_macros.h"
#include "storage/format/file_errors.h"
#include "storage/format/hadoop/writable_input.h"
#include "storage/format/text/line_reader.h"
#include "storage/format/value_text.h"

namespace skep::format {
namespace {

constexpr std::string_view kTextClass = "org.apache.hadoop.io.Text";
constexpr std::string_view kBytesClass = "org.apache.hadoop.io.BytesWritable";

class SequenceReader final : public LineReader {
 public:
  SequenceReader(HadoopFile file,
                 const std::vector<Column>& columns,
                 std::unique_ptr<LineCodec> codec,
                 const Properties& properties)
      : LineReader(file.path(), columns, std::move(codec), properties),
        file_(std::move(file)),
        is_text_(file_.header().value_class == kTextClass) {}

  absl::StatusOr<BatchPtr> Next() override {
    for (int64_t bytes = 0;
         rows() < kReadBatchRows && (bytes < kHadoopBatchBytes || rows() == 0);) {
      const std::optional<std::string_view> stored =
          file_.header().in_blocks ? NextOfBlock() : NextRecord();
      if (!stored) break;
      WritableInput value(*stored);
      const std::string_view line = value.Bytes(is_text_ ? value.VInt() : value.Int());
      if (!value.done()) file_.Fail("a value does not have its stated length");
      SKEP_RETURN_IF_ERROR(file_.status());
      SKEP_RETURN_IF_ERROR(AddLine(line));
      bytes += std::ssize(line);
    }
    SKEP_RETURN_IF_ERROR(file_.status());
    return rows() == 0 ? nullptr : FinishBatch();
  }

 private:
  // A record is its length, that of its key, the key and the value.
  std::optional<std::string_view> NextRecord() {
    while (file_.TrySync()) continue;
    if (file_.at_end()) return std::nullopt;
    const int64_t size = file_.ReadInt();
    const int64_t key_size = file_.ReadInt();
    file_.Skip(key_size);
    return file_.Decompress(file_.Read(size - key_size), std::nullopt, &values_buffer_);
  }

  // A block is a count of records, and the keys and the values, each after their lengths.
  std::optional<std::string_view> NextOfBlock() {
    while (left_in_block_ == 0) {
      if (!lengths_.done() || !values_.done()) file_.Fail("a block has more than its records");
      if (file_.at_end()) return std::nullopt;
      if (!file_.TrySync()) file_.Fail("a block lacks its sync marker");
      left_in_block_ = file_.ReadVInt();
      file_.Skip(file_.ReadVInt());
      file_.Skip(file_.ReadVInt());
      lengths_ =
          WritableInput(file_.Decompress(file_.ReadString(), std::nullopt, &lengths_buffer_));
      values_ = WritableInput(file_.Decompress(file_.ReadString(), std::nullopt, &values_buffer_));
      if (left_in_block_ < 0) file_.Fail("a block has a negative count");
      if (!file_.status().ok()) return std::nullopt;
    }
    --left_in_block_;
    return values_.Bytes(lengths_.VInt());
  }

  HadoopFile file_;
  const bool is_text_;
  int64_t left_in_block_ = 0;
  WritableInput lengths_;
  WritableInput values_;
  std::string lengths_buffer_;
  std::string values_buffer_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<RowReader>> OpenSequenceReader(HadoopFile file,
                                                              const std::vector<Column>& columns,
                                                              const Properties& properties) {
  if (const std::string& name = file.header().value_class;
      name != kTextClass && name != kBytesClass)
    return UnsupportedFile(
        file.path(),
        "its values are of the class " + QuotedValue(name) + ", and not lines of text");
  SKEP_ASSIGN_OR_RETURN(auto codec, MakeLineCodec(file.path(), columns, properties));
  return std::make_unique<SequenceReader>(std::move(file), columns, std::move(codec), properties);
}

}  // namespace skep::format
