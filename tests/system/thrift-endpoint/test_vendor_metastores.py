"""The worker, the import and the follower, against mocks with the field numbers and methods of HDP and CDP."""

import contextlib
import json

from hive_cloudera import Cloudera
from hive_cloudera import ttypes as cloudera
from hive_setup import Setup
from hive_types import ttypes as hive
from thrift.transport.TTransport import TTransportException

from tests.support.hive.metastore_harness import (
    READY,
    ROWS,
    ROWS_OF_INSERTS,
    ROWS_WITHOUT_SECOND,
    MetastoreTest,
    outputs_in,
)
from tests.support.hive.metastore_servers import Proxy, Serialized, disconnect, protocol_of
from tests.support.hive.mock_metastore import MockMetastore


class Cdp(MockMetastore):
    version = "3.1.3000.7.3.2.0-1"
    missing_methods = ()
    has_table_ids = True

    def getVersion(self):
        return self.version

    def renumbered(self, table):
        result = cloudera.Table(**{name: getattr(table, name, None) for name in vars(cloudera.Table())})
        result.requiredWriteCapabilities = ["HIVEFULLACIDWRITE"]
        result.id = table.id if self.has_table_ids else None
        return result

    def get_table_req(self, request):
        return cloudera.GetTableResult(self.renumbered(super().get_table_req(request).table))

    def get_table_objects_by_name_req(self, request):
        return cloudera.GetTablesResult([self.renumbered(one) for one in super().get_table_objects_by_name_req(request).tables])

    def commit_txn(self, request):
        if self.txns[request.txnid] == "committed":  # it keeps no record of a committed compaction's transaction
            raise hive.NoSuchTxnException(f"No such transaction txnid:{request.txnid}")
        super().commit_txn(request)

    def show_compact(self, request):
        reply = super().show_compact(request)
        for entry in reply.compacts:
            entry.txnId = entry.txnId or 0
        return reply


class OldCdp(Cdp):
    version = "3.1.3000.7.1.7.0-1"

    def show_compact(self, _request):
        reply = super().show_compact(cloudera.ShowCompactRequest())
        for entry in reply.compacts:
            entry.txnId = entry.nextTxnId = entry.poolName = None
        return reply


class Hdp(OldCdp):
    version = "3.1.0.3.1.5.0-152"
    missing_methods = ("find_next_compact2", "get_open_txns_req", "get_all_table_constraints", "get_dataconnectors",
                       "get_all_stored_procedures", "get_all_packages")
    has_table_ids = False

    def get_open_txns(self):
        return self.get_open_txns_req(None)

    def get_primary_keys(self, _request):
        return hive.PrimaryKeyList([])

    # All are an empty list in field 1.
    get_foreign_keys = get_unique_constraints = get_not_null_constraints = get_primary_keys
    get_default_constraints = get_check_constraints = get_primary_keys


class Hive2(Hdp):
    version = "3.0"
    missing_methods = (*Hdp.missing_methods, "get_valid_write_ids", "get_catalogs", "get_all_resource_plans", "get_unique_constraints",
                       "get_not_null_constraints", "get_default_constraints", "get_check_constraints")

    def get_open_txns(self):
        return hive.GetOpenTxnsResponse(len(self.txns) - 1, [])  # like Hive 2's answer, it lacks a required field

    def get_open_txns_info(self):
        return hive.GetOpenTxnsInfoResponse(len(self.txns) - 1, [
            hive.TxnInfo(txn, getattr(hive.TxnState, state.upper()), "ann", "host") for txn, state in enumerate(self.txns) if state != "committed"])

    def show_locks(self, _request):
        return super().show_locks(hive.ShowLocksRequest(next(iter(self.databases))))


class VendorServer(Proxy):
    def finish_request(self, request, _client_address):
        protocol, processor = protocol_of(request), Setup.Processor(self)
        processor._processMap.update(Cloudera.Processor(self)._processMap)
        for method in self.backend.target.missing_methods:
            del processor._processMap[method]
        with contextlib.suppress(TTransportException, OSError):
            while True:
                processor.process(protocol, protocol)


class Vendors(MetastoreTest):
    def setUp(self):
        pass  # each test chooses its metastores

    def use(self, vendor):
        self.hms = Serialized(vendor())
        self.proxy = VendorServer(self.hms)
        self.addCleanup(self.proxy.close)
        self.create_database()

    def replicate(self):
        self.ctl("replicate", f"{self.db}.*", "--metastore", self.proxy.uri)

    def test_the_import_waits_for_a_compaction(self):
        for vendor in (Hdp, OldCdp, Cdp):
            with self.subTest(vendor.__name__):
                self.use(vendor)
                self.filled(second="abort")
                self.filled("busy")
                self.request("busy")
                done = self.try_ctl("import", "--metastore", self.proxy.uri, "--json")
                outcomes = {table["table"]: table["outcome"] for table in json.loads(done.stdout)["tables"]}
                self.assertEqual(outcomes, {f"{self.db}.t": "imported", f"{self.db}.busy": "failed"})
                self.assertIn("compaction 1 is initiated", done.stdout)
                self.assert_rows(f"{self.db}.t", ROWS_WITHOUT_SECOND)

    def test_hive_2s_transactions_are_the_write_ids(self):
        self.use(Hive2)
        self.filled(second="abort")
        self.write("busy", self.define("busy"), end="open")
        done = self.try_ctl("import", "--metastore", self.proxy.uri, "--json")
        outcomes = {table["table"]: table["outcome"] for table in json.loads(done.stdout)["tables"]}
        self.assertEqual(outcomes, {f"{self.db}.t": "imported", f"{self.db}.busy": "failed"})
        self.assertIn("has open ones (5)", done.stdout)
        self.assert_rows(f"{self.db}.t", ROWS_WITHOUT_SECOND)
        self.fails("cannot be followed", "replicate", f"{self.db}.*", "--metastore", self.proxy.uri)

    def test_following(self):
        for vendor in (Hdp, OldCdp, Cdp):
            with self.subTest(vendor.__name__):
                self.use(vendor)
                self.filled(second="abort")
                self.replicate()
                self.assert_rows(f"{self.db}.t", ROWS_WITHOUT_SECOND)

    def test_cdps_id_tells_a_new_table_from_the_dropped_one(self):
        self.use(Cdp)
        self.write("t", self.define("t"))
        self.replicate()
        self.assert_rows(f"{self.db}.t", ROWS_OF_INSERTS[:2])
        self.hms.drop_table(self.db, "t", True)
        self.define("t")
        self.write("t")  # the same definition and write ids
        self.replicate()
        self.assert_rows(f"{self.db}.t", [])

    def test_cdp_is_left_by_an_import(self):
        self.use(Cdp)
        self.filled(second="abort")
        self.replicate()
        for command in "promote", "failback":
            self.fails("drop the followed tables, and use `skepctl import", command, f"{self.db}.*", "--metastore", self.proxy.uri, "--yes")
        self.ctl("sql", f"DROP DATABASE {self.db} CASCADE")
        self.ctl("import", "--metastore", self.proxy.uri)
        self.assert_rows(f"{self.db}.t", ROWS_WITHOUT_SECOND)

    def test_the_worker_compacts_for_cdp_and_leaves_the_cleaning(self):
        self.use(Cdp)
        directory = self.filled()
        self.start_worker("--cleaner")
        self.wait_for_log("CDP runs its own cleaner")
        request = self.request()
        entry = self.wait_for_states(READY)
        self.assertEqual(outputs_in(directory), [f"base_0000004_v{entry.txnId:07}"])
        self.assert_dump(directory, ROWS)
        self.assertIn((cloudera.ShowCompactRequest(id=request),), self.proxy.arguments("show_compact"))

    def test_an_output_stays_if_cdp_has_forgotten_its_commit(self):
        self.use(Cdp)
        directory = self.filled()
        self.request()
        self.proxy.after["commit_txn"] = disconnect
        worker = self.start_worker()
        self.wait_for_log("No such transaction")
        self.stop_worker(worker)
        self.assertEqual(outputs_in(directory), [f"base_0000004_v{self.wait_for_states(READY).txnId:07}"])

    def test_the_worker_takes_nothing_that_it_cannot_finish(self):
        for vendor, message in ((Hdp, "a worker needs --metastore-db"), (OldCdp, "does not show the transaction")):
            with self.subTest(vendor.__name__):
                self.use(vendor)
                self.filled()
                self.request()
                worker = self.start_worker()
                self.wait_for_log(message)
                self.stop_worker(worker)
                self.assertEqual([entry.state for entry in self.entries()], ["initiated"])
