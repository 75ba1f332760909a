#include "client/table/private_tables.h"

#include <utility>

#include "storage/base/transformed.h"

namespace skep::client {

void PrivateTables::Add(TableInfo table) {
  const TableName name = table.name;
  tables_[name] = {std::move(table)};
}

const TableInfo* PrivateTables::Find(const TableName& name) const {
  const auto found = tables_.find(name);
  return found == tables_.end() ? nullptr : &found->second.info;
}

std::vector<TableName> PrivateTables::Names() const {
  return Transformed(tables_, [](const auto& entry) { return entry.first; });
}

void PrivateTables::Commit() {
  for (auto& [name, table] : tables_) {
    if (std::exchange(table.ended, table.ids.high) < table.ids.high)
      table.committed_partitions = table.partitions;
  }
}

void PrivateTables::Rollback() {
  for (auto& [name, table] : tables_) {
    if (table.ended == table.ids.high) continue;
    table.ids.aborted.AddRange(table.ended + 1, table.ids.high);
    table.ended = table.ids.high;
    table.partitions = table.committed_partitions;
  }
}

absl::StatusOr<std::vector<std::string>> PrivateTables::ListPartitions(const TableName& name) {
  const std::set<std::string>& partitions = tables_.at(name).partitions;
  return std::vector(partitions.begin(), partitions.end());
}

absl::StatusOr<std::vector<std::string>> PrivateTables::ListCommittedPartitions(
    const TableName& name) {
  const std::set<std::string>& partitions = tables_.at(name).committed_partitions;
  return std::vector(partitions.begin(), partitions.end());
}

absl::StatusOr<WriteIdSnapshot> PrivateTables::GetValidWriteIds(const TableName& name) {
  return WriteIdSnapshot{.table = name, .ids = tables_.at(name).ids};
}

absl::StatusOr<WriteStatement> PrivateTables::BeginWrite(const TableName& name, WriteOp op) {
  Table& table = tables_.at(name);
  return WriteStatement{.table = table.info, .write_id = WriteId(++table.ids.high), .op = op};
}

absl::Status PrivateTables::DeclarePartitions(const WriteStatement& statement,
                                              const std::vector<std::string>& partitions) {
  tables_.at(statement.table.name).partitions.insert(partitions.begin(), partitions.end());
  return absl::OkStatus();
}

}  // namespace skep::client
