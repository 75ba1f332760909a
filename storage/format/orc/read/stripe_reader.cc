#include "storage/format/orc/read/stripe_reader.h"

#include <algorithm>
#include <utility>

#include <arrow/array.h>
#include <arrow/record_batch.h>

#include "storage/base/status_macros.h"
#include "storage/format/orc/acid/acid_schema.h"
#include "storage/format/orc/read/bloom_probe.h"
#include "storage/format/vocabulary.h"

namespace skep::orc {

namespace {

void CollectColumns(const PlanNode& node, std::vector<uint32_t>* out) {
  out->push_back(node.column);
  for (const PlanNode& child : node.children) CollectColumns(child, out);
}

// The struct that holds the wanted columns, cut down to them.
PlanNode RootOf(const ReadPlan& plan, uint32_t column) {
  PlanNode node = StructOf(plan.columns);
  node.column = column;
  node.name = plan.is_acid ? std::string(kAcidFields[kRowField].name) : "the root";
  return node;
}

}  // namespace

StripeReader::StripeReader(const ReadPlan& plan, std::unique_ptr<StripeSource> source, int64_t rows)
    : plan_(&plan), source_(std::move(source)), rows_(rows) {}

absl::StatusOr<std::unique_ptr<StripeReader>> StripeReader::Open(const fs::RandomAccessFile& file,
                                                                 const Tail& tail,
                                                                 const ReadPlan& plan,
                                                                 size_t stripe) {
  SKEP_ASSIGN_OR_RETURN(StripeLayout layout, ReadStripeLayout(file, tail, stripe));
  return std::unique_ptr<StripeReader>(
      new StripeReader(plan,
                       std::make_unique<StripeSource>(file, tail, std::move(layout)),
                       static_cast<int64_t>(tail.stripes[stripe].rows)));
}

absl::Status StripeReader::Start(std::span<const RowRange> ranges) {
  const Tail& tail = source_->tail();
  arrow::FieldVector fields;
  for (const PlanNode& column : plan_->columns) {
    fields.push_back(arrow::field(column.name, format::ArrowTypeOf(column.type)));
  }
  schema_ = arrow::schema(std::move(fields));
  std::vector<uint32_t> wanted;
  if (plan_->is_acid) {
    for (size_t i = 0; plan_->reads_keys && i < kRowField; ++i)
      wanted.push_back(tail.types[0].subtypes[i]);
    root_node_ = RootOf(*plan_, tail.types[0].subtypes[kRowField]);
  } else if (plan_->columns.empty()) {
    return absl::OkStatus();
  } else {
    root_node_ = plan_->root_is_struct ? RootOf(*plan_, 0) : plan_->columns[0];
  }
  CollectColumns(root_node_, &wanted);

  const auto rows = static_cast<double>(rows_);
  std::vector<StripeSource::Portion> portions;
  for (const RowRange& range : ranges)
    portions.push_back(
        {static_cast<double>(range.begin) / rows, static_cast<double>(range.end) / rows});
  SKEP_RETURN_IF_ERROR(source_->WillRead(std::move(wanted), portions));
  if (plan_->reads_keys) acid_ = std::make_unique<AcidColumns>(*source_);
  if (plan_->root_is_struct && source_->StreamLength(root_node_.column, StreamKind::kPresent) == 0)
    positions_.resize(plan_->columns.size());
  SKEP_ASSIGN_OR_RETURN(root_, ColumnReader::Make(*source_, root_node_));
  return absl::OkStatus();
}

size_t StripeReader::groups() const {
  const int64_t stride = source_->tail().row_index_stride.value_or(0);
  return stride == 0 ? 0 : static_cast<size_t>((rows_ + stride - 1) / stride);
}

const ColumnStatistics* StripeReader::StatisticsOfGroup(uint32_t column, size_t group) {
  if (indexes_missing_.contains(column)) return nullptr;
  if (!ReadIndexes(*source_, {.column = column}, false, groups(), &indexes_)) {
    indexes_missing_.insert(column);
    return nullptr;
  }
  return StatisticsOf(*source_, indexes_.at(column)[group]);
}

bool StripeReader::GroupMayHold(uint32_t column,
                                size_t group,
                                const HiveType& type,
                                bool bounded,
                                const format::Literal& literal) {
  if (!BloomFilterCounts(*source_, column, type, bounded)) return true;
  const auto [at, is_new] = filters_.try_emplace(column);
  if (is_new) at->second = ReadBloomFilters(*source_, {.column = column}, groups());
  return at->second.empty() || MayHold(at->second[group], literal, type, source_->calendar());
}

int64_t StripeReader::GroupToSeek(int64_t from, int64_t row) {
  const int64_t stride = source_->tail().row_index_stride.value_or(0);
  if (stride == 0 || row == from) return -1;
  const int64_t group = row / stride;
  if (group * stride <= from) return -1;
  if (!indexes_tried_) {
    indexes_tried_ = true;
    indexes_usable_ =
        (root_ == nullptr ||
         (ReadIndexes(*source_, root_node_, true, groups(), &indexes_) && root_->Fits(indexes_)));
    if (acid_ != nullptr && indexes_usable_) {
      for (const PlanNode& node : acid_->nodes()) {
        indexes_usable_ = indexes_usable_ && ReadIndexes(*source_, node, true, groups(), &indexes_);
      }
      indexes_usable_ = indexes_usable_ && acid_->Fits(indexes_);
    }
  }
  return indexes_usable_ ? group * stride : -1;
}

absl::Status StripeReader::ReadKeys(int64_t row, int64_t count, bool as_runs, Batch* batch) {
  if (acid_ == nullptr) return absl::OkStatus();
  if (const int64_t first = GroupToSeek(next_key_, row); first >= 0) {
    const auto stride = static_cast<int64_t>(*source_->tail().row_index_stride);
    SKEP_RETURN_IF_ERROR(acid_->Seek(indexes_, static_cast<size_t>(first / stride)));
    next_key_ = first;
  }
  if (row > next_key_) SKEP_RETURN_IF_ERROR(acid_->Skip(static_cast<uint64_t>(row - next_key_)));
  next_key_ = row + count;
  return as_runs ? acid_->ReadRuns(count, batch) : acid_->ReadValues(count, batch);
}

absl::StatusOr<ColumnReader::Data> StripeReader::ReadSlots(int64_t count) {
  ReadBudget& budget = source_->budget();
  while (true) {
    budget.Start(count == 1 ? ReadBudget::kMostOfRow : ReadBudget::kOfBatch);
    root_->Save();
    absl::StatusOr<ColumnReader::Data> data = root_->Read(Slots::All(count));
    if (data.ok() || !budget.exceeded() || count == 1) return data;
    SKEP_RETURN_IF_ERROR(root_->Restore());
    count = std::max<int64_t>(1, count / 4);
    batch_rows_ = count;
  }
}

absl::Status StripeReader::ReadAllColumns(int64_t row, int64_t count, Batch* batch) {
  if (root_ == nullptr) {
    batch->length = count;
    batch->rows = arrow::RecordBatch::Make(schema_, count, arrow::ArrayVector());
    return absl::OkStatus();
  }
  if (const int64_t first = GroupToSeek(next_row_, row); first >= 0) {
    const auto stride = static_cast<int64_t>(*source_->tail().row_index_stride);
    SKEP_RETURN_IF_ERROR(root_->Seek(indexes_, static_cast<size_t>(first / stride)));
    next_row_ = first;
  }
  if (row > next_row_) SKEP_RETURN_IF_ERROR(root_->Skip(static_cast<uint64_t>(row - next_row_)));
  SKEP_ASSIGN_OR_RETURN(const ColumnReader::Data data, ReadSlots(count));
  batch->length = data->length;
  next_row_ = row + data->length;
  if (plan_->is_acid) {
    batch->row_struct_validity = arrow::MakeArray(arrow::ArrayData::Make(
        arrow::struct_({}), data->length, {data->buffers[0]}, data->GetNullCount()));
  }
  arrow::ArrayVector columns;
  if (plan_->is_acid || plan_->root_is_struct) {
    for (const auto& child : data->child_data) columns.push_back(arrow::MakeArray(child));
  } else {
    columns = {arrow::MakeArray(data)};
  }
  batch->rows = format::BatchWithDictionaries(schema_, data->length, std::move(columns));
  return absl::OkStatus();
}

absl::Status StripeReader::MoveColumn(size_t column, int64_t row) {
  ColumnReader& reader = *root_->children()[column];
  ColumnPosition& position = positions_[column];
  const int64_t stride = source_->tail().row_index_stride.value_or(0);
  if (stride > 0 && row / stride > position.row / stride) {
    if (!position.can_seek) {
      position.can_seek =
          ReadIndexes(*source_, plan_->columns[column], true, groups(), &indexes_) &&
          reader.Fits(indexes_);
    }
    if (*position.can_seek) {
      SKEP_RETURN_IF_ERROR(reader.Seek(indexes_, static_cast<size_t>(row / stride)));
      position.row = row - row % stride;
    }
  }
  return reader.Skip(static_cast<uint64_t>(row - std::exchange(position.row, row)));
}

// Fills `arrays` with the columns that the filter asks for, and with the others if a row passes.
absl::Status StripeReader::FilterColumns(int64_t row,
                                         const RowFilter& filter,
                                         Batch* batch,
                                         arrow::ArrayVector* arrays) {
  const auto read = [&](size_t column) -> absl::Status {
    if ((*arrays)[column] != nullptr) return absl::OkStatus();
    SKEP_RETURN_IF_ERROR(MoveColumn(column, row));
    ColumnReader& reader = *root_->children()[column];
    reader.Save();
    positions_[column].saved = true;
    SKEP_ASSIGN_OR_RETURN(const auto data, reader.ReadSelected(batch->length, batch->selection));
    (*arrays)[column] = arrow::MakeArray(data);
    return absl::OkStatus();
  };
  const auto named = [&](const std::string& name) -> absl::StatusOr<std::shared_ptr<arrow::Array>> {
    const int column = schema_->GetFieldIndex(name);
    if (column < 0) return nullptr;
    SKEP_RETURN_IF_ERROR(read(column));
    return (*arrays)[column];
  };
  batch->selection.clear();
  format::SelectRange(0, batch->length, &batch->selection);
  SKEP_RETURN_IF_ERROR(filter(named, &batch->selection));
  for (size_t column = 0; !batch->selection.empty() && column < arrays->size(); ++column)
    SKEP_RETURN_IF_ERROR(read(column));
  return absl::OkStatus();
}

absl::Status StripeReader::ReadFiltered(int64_t row,
                                        int64_t count,
                                        const RowFilter& filter,
                                        Batch* batch) {
  ReadBudget& budget = source_->budget();
  budget.Start(count == 1 ? ReadBudget::kMostOfRow : ReadBudget::kOfBatch);
  batch->length = count;
  batch->rows = nullptr;
  arrow::ArrayVector arrays(positions_.size());
  absl::Status status = FilterColumns(row, filter, batch, &arrays);
  if (status.ok()) {
    for (ColumnPosition& position : positions_) {
      if (std::exchange(position.saved, false)) position.row += count;
    }
    if (!batch->selection.empty())
      batch->rows = format::BatchWithDictionaries(schema_, count, std::move(arrays));
    return status;
  }
  if (!budget.exceeded() || count == 1) return status;
  arrays.clear();
  for (size_t column = 0; column < positions_.size(); ++column) {
    if (std::exchange(positions_[column].saved, false))
      SKEP_RETURN_IF_ERROR(root_->children()[column]->Restore());
  }
  batch_rows_ = std::max<int64_t>(1, count / 4);
  return ReadFiltered(row, batch_rows_, filter, batch);
}

absl::Status StripeReader::ReadRows(int64_t row,
                                    int64_t most,
                                    const RowFilter& filter,
                                    Batch* batch) {
  const int64_t count = std::min(most, batch_rows_);
  batch->row_struct_validity = nullptr;
  if (filter && !positions_.empty()) {
    SKEP_RETURN_IF_ERROR(ReadFiltered(row, count, filter, batch));
  } else {
    SKEP_RETURN_IF_ERROR(ReadAllColumns(row, count, batch));
    if (filter) {
      arrow::ArrayVector arrays = batch->rows->columns();
      SKEP_RETURN_IF_ERROR(FilterColumns(row, filter, batch, &arrays));
    }
  }
  // Narrow rows may come in larger batches again.
  if (source_->budget().left() > ReadBudget::kOfBatch / 4 * 3 && batch_rows_ < INT64_MAX / 2) {
    batch_rows_ *= 2;
  }
  return absl::OkStatus();
}

}  // namespace skep::orc
