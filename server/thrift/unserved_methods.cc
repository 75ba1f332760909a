#include "server/thrift/unserved_methods.h"

#include <map>
#include <string_view>

#include <fmt/format.h>

#include "storage/base/text.h"

namespace skep::thrift {
namespace {

namespace protocol = apache::thrift::protocol;

enum class Answer {
  kRefusal,
  kVoid,
  kEmptyList,
  kEmptyStruct,
  kStructWithEmptyList,  // in its first field
};

struct MethodGroup {
  Answer answer;
  std::string_view reason;
  std::string_view methods;  // separated by blanks
};

// tests/system/thrift-endpoint/method_table.py makes docs/internals/thrift-methods.md from this.
constexpr MethodGroup kUnservedGroups[] = {
    {Answer::kEmptyStruct,
     "the commit itself tells the notification log what a transaction wrote",
     "add_write_notification_log add_write_notification_log_in_batch"},
    {Answer::kRefusal,
     "Skep keeps no marks of HCatalog on partitions; set a parameter of the partition",
     "markPartitionForEvent isPartitionMarkedForEvent"},
    {Answer::kRefusal,
     "Skep keeps no other server's tokens; give HiveServer2 its MemoryTokenStore or ZooKeeper",
     "add_token remove_token get_token get_all_token_identifiers add_master_key update_master_key "
     "remove_master_key get_master_keys"},
    {Answer::kEmptyList,
     "Skep keeps no roles or grants for engines; use the engine's own access control",
     "list_privileges"},
    {Answer::kStructWithEmptyList,
     "Skep keeps no roles or grants for engines; use the engine's own access control",
     "get_role_grants_for_principal"},
    {Answer::kRefusal,
     "Skep keeps no roles or grants for engines; use the engine's own access control",
     "create_role drop_role get_role_names grant_role revoke_role list_roles grant_revoke_role "
     "get_principals_in_role grant_privileges "
     "revoke_privileges grant_revoke_privileges refresh_privileges"},
    {Answer::kVoid,
     "an open transaction keeps what it reads anyway",
     "add_write_ids_to_min_history"},
    {Answer::kRefusal,
     "Skep compacts and cleans by itself; set hive.compactor.worker.threads=0",
     "find_next_compact find_next_compact2 update_compactor_state find_columns_with_stats "
     "mark_cleaned mark_compacted mark_failed mark_refused set_hadoop_jobid submit_for_cleanup "
     "update_compaction_metrics_data remove_compaction_metrics_data"},
    {Answer::kRefusal,
     "Skep does not take part in Hive's replication; use skepctl replicate",
     "repl_tbl_writeid_state add_replication_metrics get_replication_metrics cm_recycle "
     "get_metastore_db_uuid"},
    {Answer::kRefusal,
     "Skep chooses its own ids; skepctl register continues a table's write ids",
     "seed_txn_id seed_write_id"},
    {Answer::kRefusal,
     "Skep does not move partitions between tables; copy the rows, or set a location",
     "exchange_partition exchange_partitions"},
    {Answer::kRefusal,
     "Skep does not sort or project the values of partitions; use get_partition_names",
     "get_partition_values"},
    {Answer::kRefusal,
     "Skep has only the catalog hive",
     "create_catalog alter_catalog drop_catalog"},
    {Answer::kEmptyList, "Skep has no data connectors", "get_dataconnectors"},
    {Answer::kRefusal,
     "Skep has no data connectors",
     "create_dataconnector create_dataconnector_req get_dataconnector_req alter_dataconnector "
     "alter_dataconnector_req drop_dataconnector drop_dataconnector_req"},
    {Answer::kEmptyList,
     "Skep keeps no stored procedures",
     "get_all_stored_procedures get_all_packages"},
    {Answer::kRefusal,
     "Skep keeps no stored procedures",
     "create_stored_procedure get_stored_procedure drop_stored_procedure add_package find_package "
     "drop_package"},
    {Answer::kEmptyStruct, "Skep keeps no scheduled queries", "scheduled_query_poll"},
    {Answer::kRefusal,
     "Skep keeps no scheduled queries",
     "scheduled_query_maintenance scheduled_query_progress get_scheduled_query"},
    {Answer::kEmptyStruct, "Skep keeps no resource plans", "get_active_resource_plan"},
    {Answer::kStructWithEmptyList, "Skep keeps no resource plans", "get_all_resource_plans"},
    {Answer::kRefusal,
     "Skep keeps no resource plans",
     "create_resource_plan get_resource_plan alter_resource_plan validate_resource_plan "
     "drop_resource_plan create_wm_trigger alter_wm_trigger drop_wm_trigger "
     "get_triggers_for_resourceplan create_wm_pool alter_wm_pool drop_wm_pool "
     "create_or_update_wm_mapping drop_wm_mapping create_or_drop_wm_trigger_to_pool_mapping"},
    {Answer::kEmptyList, "Skep keeps no statistics of queries", "get_runtime_stats"},
    {Answer::kVoid, "Skep keeps no statistics of queries", "add_runtime_stats"},
    {Answer::kRefusal,
     "Skep caches no footers of files",
     "get_file_metadata get_file_metadata_by_expr put_file_metadata cache_file_metadata "
     "clear_file_metadata"},
    {Answer::kRefusal,
     "Skep has no registry of schemas, types or properties",
     "create_ischema alter_ischema get_ischema drop_ischema add_schema_version get_schema_version "
     "get_schema_latest_version get_schema_all_versions drop_schema_version get_schemas_by_cols "
     "map_schema_version_to_serde set_schema_version_state add_serde get_serde create_type "
     "get_type get_type_all drop_type get_properties set_properties"},
    {Answer::kRefusal,
     "Skep reports its health over HTTP; set monitor.listen",
     "getName getStatus getStatusDetails getCounters getCounter setOption getOption getOptions "
     "getCpuProfile aliveSince reinitialize"},
};

const MethodGroup* FindUnservedGroup(std::string_view method) {
  static const auto by_method = [] {
    std::map<std::string_view, const MethodGroup*> groups;
    for (const MethodGroup& group : kUnservedGroups) {
      for (const std::string_view name : SplitText(group.methods, ' ')) groups[name] = &group;
    }
    return groups;
  }();
  const auto found = by_method.find(method);
  return found == by_method.end() ? nullptr : found->second;
}

// Readers ignore the type of an empty list's elements.
void WriteEmptyListField(int16_t id, protocol::TProtocol& out) {
  out.writeFieldBegin("", protocol::T_LIST, id);
  out.writeListBegin(protocol::T_STRUCT, 0);
  out.writeListEnd();
  out.writeFieldEnd();
}

// A method returns field 0 of its result.
void WriteEmptyResult(Answer answer, protocol::TProtocol& out) {
  out.writeStructBegin("");
  if (answer == Answer::kEmptyList) {
    WriteEmptyListField(0, out);
  } else if (answer != Answer::kVoid) {
    out.writeFieldBegin("", protocol::T_STRUCT, 0);
    out.writeStructBegin("");
    if (answer == Answer::kStructWithEmptyList) WriteEmptyListField(1, out);
    out.writeFieldStop();
    out.writeStructEnd();
    out.writeFieldEnd();
  }
  out.writeFieldStop();
  out.writeStructEnd();
}

void FinishReply(protocol::TProtocol& out) {
  out.writeMessageEnd();
  out.getTransport()->writeEnd();
  out.getTransport()->flush();
}

}  // namespace

bool AnswerUnservedMethod(const std::string& method,
                          int32_t sequence,
                          protocol::TProtocol& in,
                          protocol::TProtocol& out) {
  const MethodGroup* const group = FindUnservedGroup(method);
  if (group == nullptr) return false;
  SkipArguments(in);
  if (group->answer == Answer::kRefusal) {
    // Some clients look for Thrift's own words.
    RefuseMethod(
        method, sequence, fmt::format("Invalid method name: '{}': {}", method, group->reason), out);
    return true;
  }
  out.writeMessageBegin(method, protocol::T_REPLY, sequence);
  WriteEmptyResult(group->answer, out);
  FinishReply(out);
  return true;
}

void SkipArguments(protocol::TProtocol& in) {
  in.skip(protocol::T_STRUCT);
  in.readMessageEnd();
  in.getTransport()->readEnd();
}

void RefuseMethod(const std::string& method,
                  int32_t sequence,
                  const std::string& message,
                  protocol::TProtocol& out,
                  apache::thrift::TApplicationException::TApplicationExceptionType type) {
  out.writeMessageBegin(method, protocol::T_EXCEPTION, sequence);
  apache::thrift::TApplicationException(type, message).write(&out);
  FinishReply(out);
}

}  // namespace skep::thrift
