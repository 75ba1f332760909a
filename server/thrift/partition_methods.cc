#include "proto/hive/table_conversion.h"
#include "proto/wire/base_wire.h"
#include "server/state/errors.h"
#include "server/thrift/handler.h"
#include "storage/model/hive_storage.h"

namespace skep::thrift {
namespace {

// Returns the partition's name.
std::string CheckPartition(const TableRow& table, const hive::Partition& partition) {
  std::string name = Check(hive::PartitionNameOf(table, partition));
  const std::string& location = partition.sd.location;
  if (!location.empty() && PathOfLocation(location) != PartitionDirectory(table.location, name))
    Unsupported("keep the partition " + name + " at " + location, "put it in " + table.location);
  return name;
}

// An empty value matches any.
bool HasValues(const std::string& name, const std::vector<std::string>& wanted) {
  const PartitionSpec spec = Check(ParsePartition(name));
  for (size_t i = 0; i < wanted.size() && i < spec.values.size(); ++i) {
    const std::string value = spec.values[i].second.value_or(std::string(kDefaultPartitionValue));
    if (!wanted[i].empty() && wanted[i] != value) return false;
  }
  return true;
}

}  // namespace

void Handler::get_partition_names(Strings& result, Text database, Text table, int16_t limit) {
  get_partition_names_ps(result, database, table, {}, limit);
}

void Handler::get_partition_names_ps(
    Strings& result, Text database, Text table, const Strings& values, int16_t limit) {
  // An empty list would read as an empty table.
  if (const TableRow row = GetTable(database, table);
      row.kind == TableKind::kExternal && !row.schema.partition_columns.empty())
    Unsupported("list the partitions of an external table", "read it with skepctl sql");
  v1::ListPartitionsRequest request;
  *request.mutable_table() = NameOf(database, table);
  const auto all = List<v1::ListPartitionsResponse>(request);
  for (const std::string& name : all.partitions()) {
    if (std::ssize(result) == limit) break;
    if (HasValues(name, values)) result.push_back(name);
  }
}

void Handler::get_partition(hive::Partition& result,
                            Text database,
                            Text table,
                            const Strings& values) {
  const TableRow row = GetTable(database, table);
  result.values = values;
  const std::string name = Check(hive::PartitionNameOf(row, result));
  if (ExistingPartitions(row.name, {name}).empty()) Check(state::NoSuchPartition(row.name, name));
  result = Check(hive::ToThrift(row, name));
}

void Handler::get_partitions_by_names(std::vector<hive::Partition>& result,
                                      Text database,
                                      Text table,
                                      const Strings& names) {
  const TableRow row = GetTable(database, table);
  for (const std::string& name : ExistingPartitions(row.name, names))
    result.push_back(Check(hive::ToThrift(row, name)));
}

// Trino asks for a few at a time, so listing them all would take quadratic time. The call only
// carries the lookups and checks the caller's role.
Handler::Strings Handler::ExistingPartitions(const TableName& table, const Strings& names) {
  v1::ListPartitionsRequest request;
  wire::ToProto(table, request.mutable_table());
  request.set_page_size(1);
  Strings found;
  Call<v1::ListPartitionsResponse>(request, [&](const state::State& state, state::Now) {
    for (const std::string& name : names) {
      if (state.HasPartition(table, name)) found.push_back(name);
    }
  });
  return found;
}

// A partition that exists is no error, so that two inserts may both create it.
int32_t Handler::add_partitions(const std::vector<hive::Partition>& given) {
  if (given.empty()) return 0;
  const TableRow table = GetTable(given[0].dbName, given[0].tableName);
  InTransaction(v1::TRANSACTION_TYPE_DEFAULT, [&](v1::CommitTransactionRequest& commit) {
    v1::TableWrites* const writes = commit.add_write_set();
    wire::ToProto(table.name, writes->mutable_table());
    for (const hive::Partition& partition : given) {
      if (partition.dbName != given[0].dbName || partition.tableName != given[0].tableName)
        Unsupported("add partitions to several tables at once", "make one call per table");
      v1::PartitionWrite* const write = writes->add_writes();
      write->set_partition(CheckPartition(table, partition));
      write->set_operation(v1::WRITE_OPERATION_INSERT);
    }
  });
  return static_cast<int32_t>(given.size());
}

// A partition has nothing of its own to change. Clients call these with new statistics.
void Handler::alter_partition(Text database, Text table, const hive::Partition& given) {
  CheckPartition(GetTable(database, table), given);
}

void Handler::alter_partitions_req(hive::Empty&, const hive::AlterPartitionsRequest& given) {
  const TableRow table = GetTable(given.dbName, given.tableName);
  for (const hive::Partition& partition : given.partitions) CheckPartition(table, partition);
}

}  // namespace skep::thrift
