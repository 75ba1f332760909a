"""Hive's materialized views, by the calls that HiveServer2 makes."""

import json
import os
import shutil

from hive_types import ttypes as hive

from tests.support.hive.catalog_harness import CatalogTest, partition_of, text_table, write
from tests.support.hive.thrift_client import lock_request, table_of

INCREMENTAL, COMPACTED, FULL = (False, False), (False, True), (True, True)


class HiveViews(CatalogTest):
    def setUp(self):
        super().setUp()
        self.source = self.create("k int", "--partitioned-by", "p int")
        self.insert(self.source, [{"k": 1, "p": 1}, {"k": 2, "p": 2}])
        self.view = self.create_view(table_of(self.new_name()))

    def begin(self, view, **options):
        """Returns the connection, the transaction and the metadata of a build."""
        (client := self.connect()).flushCache()
        txn = self.open(client, **options)
        (ids,) = client.get_valid_write_ids(hive.GetValidWriteIdsRequest([self.source])).tblValidWriteIds
        lists = f"{txn}${self.source}:{ids.writeIdHighWaterMark}:{ids.minOpenWriteId or 2**63 - 1}:{ids.minOpenWriteId or ''}:"
        return client, txn, hive.CreationMetadata("hive", *view.split("."), {self.source}, json.dumps({"validTxnList": lists}))

    def allocate(self, txn, name):
        return self.client.allocate_table_write_ids(hive.AllocateTableWriteIdsRequest(*name.split("."), [txn])).txnToWriteIds[0].writeId

    def create_view(self, table, written=True):
        name = f"{table.dbName}.{table.tableName}"
        client, txn, table.creationMetadata = self.begin(name)
        table.tableType, table.rewriteEnabled, table.viewExpandedText = "MATERIALIZED_VIEW", True, f"SELECT k FROM {self.source}"
        if written:
            (self.home / f"warehouse/{table.dbName}.db/{table.tableName}").mkdir(parents=True)
        try:
            client.create_table(table)
        finally:
            client.commit_txn(hive.CommitTxnRequest(txn))
        return name

    def rebuild(self, work=None, commit=True):
        client, txn, metadata = self.begin(self.view, txn_type=hive.TxnType.MATER_VIEW_REBUILD)
        if work:
            work(txn)
        client.update_creation_metadata("hive", *self.view.split("."), metadata)
        if commit:
            client.commit_txn(hive.CommitTxnRequest(txn))
        return txn

    def changes(self):
        found = self.client.get_materialization_invalidation_info(self.get(self.view).creationMetadata, "")
        return found.sourceTablesUpdateDeleteModified, found.sourceTablesCompacted

    def is_offered(self):
        listed = [one.tableName for one in self.client.get_all_materialized_view_objects_for_rewriting() if one.dbName == "d"]
        view = self.get(self.view)
        self.assertEqual(listed, self.client.get_materialized_views_for_rewriting("@hive#d"))
        self.assertEqual(view.rewriteEnabled, view.tableName in listed)
        return view.rewriteEnabled

    def assert_suspended(self, reason):
        view = self.get(self.view)
        self.assertIn(reason, view.parameters["skep.rewriting.suspended"])
        self.assertEqual((self.is_offered(), view.creationMetadata.validTxnList, self.changes()), (False, None, FULL))

    def test_a_view_is_kept_through_alterations_and_a_restart(self):
        before = self.get(self.view)
        self.rebuild()
        built = self.get(self.view).creationMetadata
        self.assertNotEqual(built.validTxnList, before.creationMetadata.validTxnList)
        for before.rewriteEnabled in False, True:
            self.client.alter_table(*self.view.split("."), before)
            self.restart()
            self.assertEqual(self.is_offered(), before.rewriteEnabled)
        self.assertEqual((self.get(self.view).creationMetadata, self.changes()), (built, INCREMENTAL))
        self.assertIn(before.tableName, self.client.get_tables_by_type("d", "*", "MATERIALIZED_VIEW"))
        before.tableType = "MANAGED_TABLE"
        self.assertRaisesRegex(hive.MetaException, "change the kind", self.client.alter_table, *self.view.split("."), before)

    def test_only_inserts_allow_an_incremental_rebuild(self):
        for statement, wanted in (("INSERT INTO {} VALUES (3, 1)", INCREMENTAL), ("DELETE FROM {} WHERE k = 3", FULL),
                                  ("ALTER TABLE {} DROP PARTITION (p = 2)", FULL), ("ALTER TABLE {} EXECUTE ROLLBACK(1)", FULL),
                                  ("ALTER TABLE {} COMPACT 'rebalance' AND WAIT", FULL),
                                  ("TRUNCATE TABLE {}", FULL), ("INSERT INTO {} VALUES (4, 1)", INCREMENTAL)):
            self.rebuild()
            self.ctl("sql", statement.format(self.source))
            self.assertEqual(self.changes(), wanted, statement)
        self.compact(self.source, "major")
        self.assertEqual(self.changes(), COMPACTED)

    def test_hive_3_rebuilds_everything(self):
        (metadata := self.get(self.view).creationMetadata).sourceTables = None
        self.assertEqual(self.client.get_materialization_invalidation_info(metadata, ""), hive.Materialization(*FULL))

    def test_writes_that_overlap_a_build_need_a_full_rebuild(self):
        self.rebuild(lambda _: self.ctl("sql", f"DELETE FROM {self.source} WHERE k = 1"))
        self.assertEqual(self.changes(), FULL)
        for written in self.source, self.view:
            txn = self.open(self.connect())
            if written == self.view:  # a rebuild that could not report itself
                self.rebuild()
            self.allocate(txn, written)
            if written == self.source:
                self.rebuild()
            self.client.commit_txn(hive.CommitTxnRequest(txn))
            self.assertEqual(self.changes(), FULL, written)

    def test_a_rebuild_counts_only_for_those_who_see_its_commit(self):
        txn = self.rebuild(commit=False)
        self.assert_suspended("not committed")
        self.client.abort_txn(hive.AbortTxnRequest(txn))
        self.assert_suspended("not committed")
        older = self.open(self.client)
        self.rebuild()
        self.assert_suspended("not committed")
        self.client.commit_txn(hive.CommitTxnRequest(older))
        self.assertTrue(self.is_offered())

    def test_a_change_without_a_new_write_id_suspends_rewriting(self):
        for statement in ("ALTER TABLE {0} CHANGE k k bigint",
                          "DROP TABLE {0}; CREATE TABLE {0} (k bigint) PARTITIONED BY (p int); INSERT INTO {0} VALUES (5, 1)"):
            self.ctl("sql", statement.format(self.source))
            self.assert_suspended("a source was")
            self.rebuild(lambda _: self.client.alter_table(*self.view.split("."), self.get(self.view)))
            self.assertTrue(self.is_offered())

    def test_only_the_owner_has_a_grant(self):
        view = hive.HiveObjectRef(*self.create_view(table_of(self.new_name(), owner="ann")).split("."))
        self.assertEqual([self.client.get_privilege_set(view, user).userPrivileges for user in ("ann", "bob")],
                         [{"ann": [hive.PrivilegeGrantInfo("SELECT"), hive.PrivilegeGrantInfo("INSERT")]}, None])
        self.assertRaises(hive.MetaException, self.client.get_privilege_set, hive.HiveObjectRef(*self.source.split(".")), "ann")

    def test_one_rebuild_at_a_time(self):
        where = self.view.split(".")
        of_hive_4, of_hive_3 = self.open(self.client, txn_type=hive.TxnType.MATER_VIEW_REBUILD), self.open(self.client)
        self.assertEqual([self.client.get_lock_materialization_rebuild(*where, txn).state for txn in (of_hive_3, of_hive_4)],
                         [hive.LockState.ACQUIRED, hive.LockState.NOT_ACQUIRED])
        self.client.commit_txn(hive.CommitTxnRequest(of_hive_3))
        self.client.get_lock_materialization_rebuild(*where, of_hive_4)
        self.assertEqual([self.client.heartbeat_lock_materialization_rebuild(*where, txn) for txn in (of_hive_3, of_hive_4, 0)],
                         [False, True, False])
        self.client.commit_txn(hive.CommitTxnRequest(of_hive_4))

    def test_a_rebuild_empties_the_partitions_that_it_has_not_written(self):
        self.ctl("sql", f"INSERT OVERWRITE TABLE {self.source} PARTITION (p) VALUES (3, 1)")
        self.view = self.create_view(table_of(self.new_name(), partitionKeys=[hive.FieldSchema("p", "int")]))

        def copy(pattern, txn):
            self.client.lock(lock_request(txn, self.view, "EXCL_WRITE", "UPDATE"))
            base = f"base_{self.allocate(txn, self.view):07}"
            for directory in self.location(self.source).glob(pattern):
                shutil.copytree(directory, self.location(self.view) / directory.parent.name / base)
                partition = hive.Partition([directory.parent.name[2:]], *self.view.split("."))
                self.client.add_partitions_req(hive.AddPartitionsRequest(*self.view.split("."), [partition], True))

        self.rebuild(lambda txn: copy("*/delta_*", txn))
        self.assertEqual((len(self.read(self.view)), self.changes()), (2, FULL))
        self.rebuild(lambda txn: copy("*/base_*[1-9]", txn))
        self.assert_rows(self.view, [{"k": 3, "p": 1}])

    def test_an_overwrite_without_rows_empties_the_view(self):
        table = table_of(name := self.new_name())
        table.sd, table.parameters["transactional_properties"] = text_table(name).sd, "insert_only"
        self.view = self.create_view(table)
        self.rebuild(lambda txn: write(self.location(name) / f"base_{self.allocate(txn, name):07}", "1,a\n"))
        for lock, rows in (("SHARED_READ", "INSERT"), 1), (("EXCLUSIVE", "UPDATE"), 0):
            self.rebuild(lambda txn, lock=lock: (self.allocate(txn, name), self.client.lock(lock_request(txn, name, *lock))))
            self.assertEqual(len(self.read(name)), rows)

    def test_a_plain_view_with_such_a_partition_answers_no_query(self):
        self.view = self.create_view(text_table(self.new_name(), keys="p"))
        self.client.add_partition(partition_of(self.get(self.view), "a"))
        file = write(self.location(self.view) / "p=a", "1,a\n") / "000000_0"
        os.utime(file, (0, 2**32))
        self.rebuild()
        self.assertTrue(self.is_offered())
        os.utime(file, (0, 0))
        self.rebuild()
        self.assert_suspended("p=a")
        self.assertRaisesRegex(hive.MetaException, "cannot be read", self.client.get_partitions, *self.view.split("."), -1)
        self.client.drop_table(*self.view.split("."), True)

    def test_a_source_is_dropped_only_with_its_views(self):
        self.ctl("create", "table", "shop.a", "--columns", "k int")
        self.source = "shop.a"
        self.create_view(text_table("shop.z"))
        outer = self.create_view(text_table(self.new_name()))
        self.restart()
        self.assertRaisesRegex(hive.MetaException, "materialized view", self.client.drop_table, "shop", "a", True)
        self.assertRaisesRegex(hive.MetaException, outer, self.client.drop_database, "shop", True, True)
        self.assertEqual(self.client.get_all_tables("shop"), ["a", "z"])
        self.client.drop_table(*outer.split("."), True)
        self.assertFalse(self.location(outer).exists())
        self.client.drop_database("shop", True, True)

    def test_skep_reads_a_view_and_does_not_change_it(self):
        plain = self.create_view(text_table(self.new_name()))
        write(self.location(plain), "1,a\n")
        self.assert_rows(plain, [{"k": 1, "s": "a"}])
        for view in self.view, plain:
            for statement in ("INSERT INTO {0} SELECT * FROM {0}", "TRUNCATE TABLE {}", "ALTER MATERIALIZED VIEW {} REBUILD",
                              "ALTER TABLE {} ADD COLUMNS (n int)"):
                self.fails("materialized view of Hive", "sql", statement.format(view))
            self.assertRaisesRegex(hive.MetaException, "materialized view", self.client.truncate_table, *view.split("."), None)
        self.fails("materialized view of Hive", "ingest", self.view, stdin='{"k": 1}\n')
        self.assertIn(f"Hive's materialized view {plain}", self.ctl("erase", self.source, "--where", "k = 1", "--dry-run"))

    def test_an_erasure_fails_until_the_view_is_dropped(self):
        erase = "erase", self.source, "--where", "k = 1", "--yes"
        plain = self.create_view(text_table(self.new_name()))
        write(directory := self.location(plain), "1,a\n")
        self.fails(f"Hive's materialized view {self.view}", *erase)
        for view in self.view, plain:
            self.client.drop_table(*view.split("."), False)
        self.fails(f"{directory}: a dropped table", *erase)
        shutil.rmtree(directory)
        self.ctl(*erase)

    def test_bad_requests(self):
        self.assertRaisesRegex(hive.MetaException, "LOCATION", self.create_view, text_table(self.new_name()), written=False)
        metadata = self.get(self.view).creationMetadata
        for name in self.source, "d.none":
            self.assertRaises(hive.MetaException, self.client.update_creation_metadata, "hive", *name.split("."), metadata)
        for metadata.validTxnList in None, "$", "-1$::::", f"{2**63 - 1}${self.source}:1:1::", f'"x${self.source}:9:1:1-9:':
            self.client.update_creation_metadata("hive", *self.view.split("."), metadata)
            self.assertEqual(self.changes(), FULL, metadata.validTxnList)
