"""A metastore in memory. Like Hive's, it checks little beyond what its transformer does. The suites that use it also run against Hive."""

import shutil
import time
from copy import deepcopy
from pathlib import Path
from typing import Any

from hive_types import ttypes as hive
from thrift.Thrift import TApplicationException

from tests.support.hive.mock_transformer import check_location, transformed

QUEUED = ("initiated", "working", "ready for cleaning")


def now_ms() -> int:
    return int(time.time() * 1000)


def bit_set(flags: list[bool]) -> bytes:
    number = sum(flag << i for i, flag in enumerate(flags))
    return number.to_bytes((number.bit_length() + 7) // 8, "little")


def parse_ids(text: str) -> set[int]:
    ranges = ([int(end) for end in item.split("-")] for item in text.split(",") if item)
    return {one for ends in ranges for one in range(ends[0], ends[-1] + 1)}


class MockMetastore:
    def __init__(self) -> None:
        self.config: dict[str, str] = {}
        self.databases: dict[str, Any] = {}
        self.tables: dict[str, Any] = {}
        self.last_table_id = 0
        self.partitions: dict[str, dict[str, Any]] = {}
        self.txns = ["committed"]  # by id
        self.oldest_seen: dict[int, int] = {}  # the oldest transaction that was open when each began
        self.locks: dict[int, Any] = {}  # by transaction
        self.writers: dict[str, list[int]] = {}  # each table's transactions, by write id from 1 on
        self.seeded: dict[str, int] = {}  # the write ids that come before those
        self.entries: dict[int, Any] = {}
        self.requests: dict[int, Any] = {}
        self.constraints: dict[str, Any] = {}
        self.grants: list[Any] = []

    def getVersion(self) -> str:
        return "4.0.1"

    def set_ugi(self, _user: str, groups: list[str]) -> list[str]:
        return groups

    def get_config_value(self, name: str, default: str) -> str:
        return self.config.get(name, default)

    def create_database(self, database: Any) -> None:
        if database.managedLocationUri and Path(database.managedLocationUri.removeprefix("file:")).exists():
            raise hive.MetaException(f"Unable to create database managed directory {database.managedLocationUri}")
        self.databases[database.name] = database

    def alter_database(self, name: str, database: Any) -> None:
        self.databases[name].parameters = database.parameters
        self.databases[name].locationUri = database.locationUri or self.databases[name].locationUri

    def is_source_of_replication(self, database: str) -> bool:
        return bool((self.databases[database].parameters or {}).get("repl.source.for"))

    def drop_database(self, name: str, delete: bool, _cascade: bool) -> None:
        if self.is_source_of_replication(name):
            raise hive.InvalidOperationException("can not drop a database which is a source of replication")
        for table in sorted(self.get_all_tables(name), key=lambda one: self.tables[f"{name}.{one}"].tableType != "MATERIALIZED_VIEW"):
            self.drop_table(name, table, delete)
        del self.databases[name]

    def get_all_databases(self) -> list[str]:
        return list(self.databases)

    def get_database(self, name: str) -> Any:
        if name not in self.databases:
            raise hive.NoSuchObjectException(name)
        return self.databases[name]

    def create_table_req(self, request: Any) -> None:
        self.create_table(request.table, request.processorCapabilities)

    def create_table(self, table: Any, capabilities: list[str] | None = None) -> None:
        name = f"{table.dbName}.{table.tableName}"
        self.tables[name], self.partitions[name] = transformed(table, capabilities, self.get_database(table.dbName), self.config), {}
        self.last_table_id += 1
        self.tables[name].id = self.last_table_id

    def create_table_with_constraints(self, table: Any, *constraints: Any) -> None:
        self.create_table(table)
        self.constraints[f"{table.dbName}.{table.tableName}"] = hive.SQLAllTableConstraints(*constraints)

    def alter_table_with_environment_context(self, database: str, name: str, table: Any, _context: Any) -> None:
        former, now = f"{database}.{name}", f"{table.dbName}.{table.tableName}"
        if self.tables[former].sd.location not in (None, table.sd.location):
            check_location(table, self.get_database(table.dbName), self.config)
        if former != now and "EXTERNAL" in table.parameters and not self.tables[former].sd.location:
            raise hive.MetaException("Can not create a Path from a null string")
        if self.is_source_of_replication(database) and self.tables[former].tableType != table.tableType:
            raise hive.InvalidOperationException("Table type cannot be changed as it is enabled for replication.")
        self.tables[former] = deepcopy(table)
        for by_name in self.tables, self.partitions, self.writers, self.seeded, self.constraints:
            if former in by_name:
                by_name[now] = by_name.pop(former)
        for grant in self.list_privileges(hive.HiveObjectRef(database, name)):
            grant.hiveObject.objectName = table.tableName

    def drop_table(self, database: str, name: str, delete: bool) -> None:
        """Without `delete`, the write ids stay for the next table of that name."""
        if any(one.creationMetadata and f"{database}.{name}" in one.creationMetadata.tablesUsed for one in self.tables.values()):
            raise hive.MetaException("Cannot drop table as it is used in the following materialized views")
        table = self.tables.pop(f"{database}.{name}")
        self.entries = {i: e for i, e in self.entries.items() if (e.dbname, e.tablename) != (database, name)}
        if delete:
            self.writers.pop(f"{database}.{name}", None)
            self.seeded.pop(f"{database}.{name}", None)
        if delete and table.sd.location and ("EXTERNAL" not in table.parameters or "external.table.purge" in table.parameters):
            shutil.rmtree(Path(table.sd.location.removeprefix("file:")), ignore_errors=True)

    def truncate_table(self, database: str, name: str) -> None:
        """Like Hive, it looks neither at the table's type nor at its parameters."""
        table = self.tables[f"{database}.{name}"]
        for one in self.partitions[f"{database}.{name}"].values() if table.partitionKeys else [table]:
            if not one.sd.location:
                raise hive.MetaException("Can not create a Path from a null string")
            for file in Path(one.sd.location.removeprefix("file:")).iterdir():
                file.unlink()

    def get_all_tables(self, database: str) -> list[str]:
        return [table.tableName for table in self.tables.values() if table.dbName == database]

    def get_table_meta(self, _databases: str, _tables: str, types: list[str]) -> list[Any]:
        return [hive.TableMeta(one.dbName, one.tableName, one.tableType) for one in self.tables.values() if one.tableType in types]

    def get_all_table_constraints(self, request: Any) -> Any:
        return hive.AllTableConstraintsResponse(self.constraints.get(f"{request.dbName}.{request.tblName}", hive.SQLAllTableConstraints()))

    def get_table_statistics_req(self, _request: Any) -> Any:
        return hive.TableStatsResult([])

    def get_partitions_statistics_req(self, _request: Any) -> Any:
        return hive.PartitionsStatsResult({})

    def get_all_functions(self) -> Any:
        return hive.GetAllFunctionsResponse()

    def get_catalogs(self) -> Any:
        return hive.NameList(["hive"])

    def get_role_names(self) -> list[str]:
        return ["admin", "public"]

    def grant_privileges(self, bag: Any) -> bool:
        self.grants += bag.privileges
        return True

    def list_privileges(self, of: Any) -> list[Any]:
        if of.dbName:
            return [one for one in self.grants if (one.hiveObject.dbName, one.hiveObject.objectName) == (of.dbName, of.objectName)]
        return [hive.HiveObjectPrivilege("admin", hive.PrivilegeGrantInfo(grantor="admin"))]

    def get_all_resource_plans(self, _request: Any) -> Any:
        return hive.ResourcePlanList([])

    def get_all_packages(self, _catalog: Any) -> list[str]:
        return []

    def get_dataconnectors(self) -> list[str]:
        return []

    def get_all_stored_procedures(self, _catalog: Any) -> list[str]:
        return []

    def get_table_req(self, request: Any) -> Any:
        name = f"{request.dbName}.{request.tblName}"
        if name not in self.tables:
            raise hive.NoSuchObjectException(f"{name} table not found")
        return hive.GetTableResult(self.tables[name])

    def get_table_objects_by_name_req(self, request: Any) -> Any:
        return hive.TableList([one for one in self.tables.values() if one.dbName == request.dbName and one.tableName in request.tblNames])

    def add_partitions(self, partitions: list[Any]) -> int:
        for partition in partitions:
            self.add_partition(partition)
        return len(partitions)

    def drop_partition(self, database: str, table: str, values: list[str], _delete: bool) -> bool:
        return bool(self.partitions[f"{database}.{table}"].pop(f"p={values[0]}"))

    def drop_partitions_req(self, request: Any) -> Any:
        for name in request.parts.names:
            del self.partitions[f"{request.dbName}.{request.tblName}"][name]
        return hive.Empty()

    def add_partition(self, partition: Any) -> None:
        if not self.tables[f"{partition.dbName}.{partition.tableName}"].sd.location and partition.sd.location:
            raise hive.MetaException("Cannot specify location for a view partition")
        self.partitions[f"{partition.dbName}.{partition.tableName}"][f"p={partition.values[0]}"] = partition

    def get_partition_names(self, database: str, table: str, _limit: int) -> list[str]:
        return list(self.partitions[f"{database}.{table}"])

    def get_partitions_by_names_req(self, request: Any) -> Any:
        known = self.partitions[f"{request.db_name}.{request.tbl_name}"]
        return hive.GetPartitionsByNamesResult([known[name] for name in request.names if name in known])

    def open_txns(self, _request: Any) -> Any:
        self.txns.append("open")
        self.oldest_seen[len(self.txns) - 1] = self.txns.index("open")
        return hive.OpenTxnsResponse([len(self.txns) - 1])

    def lock(self, request: Any) -> Any:
        (mine,) = request.component
        blocked = any(
            self.txns[txn] == "open" and hive.LockType.EXCLUSIVE in (mine.type, other.type)
            and (other.dbname, other.tablename) == (mine.dbname, mine.tablename)
            for txn, other in self.locks.items())
        self.locks[request.txnid] = mine
        return hive.LockResponse(request.txnid, hive.LockState.WAITING if blocked else hive.LockState.ACQUIRED)

    def show_locks(self, request: Any) -> Any:
        return hive.ShowLocksResponse([
            hive.ShowLocksResponseElement(txn, one.dbname, one.tablename, one.partitionname, hive.LockState.ACQUIRED, one.type, txn, 0, 0, "test", "localhost")
            for txn, one in self.locks.items() if self.txns[txn] == "open" and one.dbname == request.dbname])

    def heartbeat(self, request: Any) -> None:
        if self.txns[request.txnid] == "aborted":
            raise hive.TxnAbortedException(f"Transaction txnid:{request.txnid} already aborted")

    def commit_txn(self, request: Any) -> None:
        self.heartbeat(request)
        self.txns[request.txnid] = "committed"
        for entry in self.entries.values():
            if entry.txnId == request.txnid and entry.type != hive.CompactionType.REBALANCE:
                entry.nextTxnId = len(self.txns) - 1

    def abort_txn(self, request: Any) -> None:
        if self.txns[request.txnid] == "committed":
            raise hive.NoSuchTxnException(f"Transaction txnid:{request.txnid} is already committed")
        self.txns[request.txnid] = "aborted"

    def get_open_txns_req(self, _request: Any) -> Any:
        ids = [txn for txn, state in enumerate(self.txns) if state != "committed"]
        return hive.GetOpenTxnsResponse(len(self.txns) - 1, ids, None, bit_set([self.txns[i] == "aborted" for i in ids]))

    def allocate_table_write_ids(self, request: Any) -> Any:
        writers = self.writers.setdefault(name := f"{request.dbName}.{request.tableName}", [])
        writers += request.txnIds
        return hive.AllocateTableWriteIdsResponse([hive.TxnToWriteId(writers[-1], self.seeded.get(name, 0) + len(writers))])

    def repl_tbl_writeid_state(self, request: Any) -> None:
        if (name := f"{request.dbName}.{request.tableName}") not in self.writers:
            self.writers[name], self.seeded[name] = [], int(request.validWriteIdlist.split(":")[1])

    def add_write_ids_to_min_history(self, _txn: int, _lowest: dict[str, int]) -> None:
        pass  # as without metastore.txn.use.minhistorywriteid

    def seed_txn_id(self, request: Any) -> None:
        self.txns += ["committed"] * (request.seedTxnId - len(self.txns))

    def recorded_writers(self, name: str) -> dict[int, int]:
        """By write id: those that Hive's housekeeping would have kept, had it just run with no other table."""
        writers = self.writers.get(name, [])
        needed = [self.oldest_seen[txn] for txn, state in enumerate(self.txns) if state == "open"]
        needed += [txn for txn in writers if self.txns[txn] == "aborted"]
        return {write_id: txn for write_id, txn in enumerate(writers, self.seeded.get(name, 0) + 1) if txn >= min(needed, default=len(self.txns))}

    def get_valid_write_ids(self, request: Any) -> Any:
        last, _, still_open, aborted = map(parse_ids, request.validTxnList.split(":"))
        lists = []
        for name in request.fullTableNames:
            writers = self.recorded_writers(name)
            high = max((i for i, txn in writers.items() if txn <= max(last)), default=self.seeded.get(name, 0) + len(self.writers.get(name, [])))
            recorded = [i for i in writers if i <= high]
            ids = [i for i in recorded if writers[i] > max(last) or writers[i] in still_open | aborted]
            if ids and ids == recorded:  # Hive then ends the list at the first of them
                high, ids = ids[0], ids[:1]
            lists.append(hive.TableValidWriteIds(name, high, ids, None, bit_set([writers[i] in aborted for i in ids])))
        return hive.GetValidWriteIdsResponse(lists)

    def compact2(self, request: Any) -> Any:
        key = (request.dbname, request.tablename, request.partitionname)
        if any((e.dbname, e.tablename, e.partitionname) == key and e.state in QUEUED[:2] for e in self.entries.values()):
            return hive.CompactionResponse(-1, "refused", False, "Compaction is already scheduled")
        number = len(self.requests) + 1
        self.requests[number] = request
        self.entries[number] = hive.ShowCompactResponseElement(
            *key, type=request.type, state="initiated", id=number, enqueueTime=now_ms(),
            poolName=request.poolName or "default", initiatorId=request.initiatorId)
        return hive.CompactionResponse(number, "initiated", True)

    def submit_for_cleanup(self, request: Any, highest: int, txn: int) -> bool:
        entry = self.entries[self.compact2(request).id]
        entry.state, entry.hightestTxnId, entry.txnId = "ready for cleaning", highest, txn
        return True

    def show_compact(self, request: Any) -> Any:
        return hive.ShowCompactResponse([
            deepcopy(e) for e in self.entries.values()
            if request.id in (None, e.id) and request.dbName in (None, e.dbname)
            and request.tbName in (None, e.tablename) and (not request.state or e.state in QUEUED
                                                           and e.state[0] == request.state)])

    def find_next_compact2(self, request: Any) -> Any:
        for entry in self.entries.values():
            if entry.state == "initiated" and entry.poolName == (request.poolName or "default"):
                entry.state, entry.workerid, entry.start = "working", request.workerId, now_ms()
                asked = self.requests[entry.id]
                texts = [text for pair in (asked.properties or {}).items() for text in pair]
                properties = f"{len(texts) // 2}:" + "".join(f"{len(t.encode('utf-16-le')) // 2}:{t}" for t in texts)
                return hive.OptionalCompactionInfoStruct(hive.CompactionInfoStruct(
                    entry.id, entry.dbname, entry.tablename, entry.partitionname, entry.type, properties=properties,
                    poolname=asked.poolName, numberOfBuckets=asked.numberOfBuckets, orderByClause=asked.orderByClause))
        return hive.OptionalCompactionInfoStruct()

    def queued(self, info: Any) -> Any:
        if info.id not in self.entries or self.entries[info.id].state not in QUEUED:
            raise TApplicationException(TApplicationException.INTERNAL_ERROR, "Internal error")
        return self.entries[info.id]

    def update_compactor_state(self, info: Any, txn: int) -> None:
        entry = self.queued(info)
        entry.hightestTxnId, entry.runAs, entry.txnId = info.highestWriteId, info.runas, txn

    def mark_compacted(self, info: Any) -> None:
        entry = self.queued(info)
        entry.state, entry.workerid = "ready for cleaning", None

    def mark_failed(self, info: Any, state: str = "failed") -> None:
        entry = self.queued(info)
        entry.state, entry.errorMessage, entry.endTime = state, info.errorMessage, now_ms()

    def mark_refused(self, info: Any) -> None:
        self.mark_failed(info, "refused")

    def mark_cleaned(self, info: Any) -> None:
        if info.type != hive.CompactionType.ABORT_TXN_CLEANUP:
            self.queued(info).state = "succeeded"
        for txn in self.writers.get(f"{info.dbname}.{info.tablename}", [])[:info.highestWriteId]:
            if self.txns[txn] == "aborted":
                self.txns[txn] = "committed"  # which is how a forgotten transaction reads
