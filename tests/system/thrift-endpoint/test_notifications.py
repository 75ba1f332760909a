"""The notification log. test_hive_events.py compares it with Hive's."""

import base64
import gzip
import json
import os
import random
import signal
import socket

from hive_types import ttypes as hive
from thrift.Thrift import TApplicationException

from tests.support.failover.group import GroupTest
from tests.support.hive.catalog_harness import CatalogTest, partition_of, text_table
from tests.support.hive.events import TRANSACTIONS, Follower, current_id, events_after, fire, message_of, object_of
from tests.support.hive.metastore_servers import protocol_of
from tests.support.hive.thrift_client import MetastoreService
from tests.support.launcher import run, wait_for
from tests.support.ports import free_port


class LogTest(CatalogTest):
    def setUp(self):
        super().setUp()
        self.ctl("sql", "CREATE DATABASE IF NOT EXISTS d")
        self.last = current_id(self.client)

    def expect(self, types, **filters):
        """Returns the messages since the last call."""
        events, self.last = events_after(self.client, self.last, **filters), current_id(self.client)
        self.assertEqual([event.eventType for event in events], types.split())
        return [message_of(event) for event in events]

    def refuses(self, message, call, *arguments, **options):
        self.assertRaisesRegex(TApplicationException, message, call, self.client, *arguments, **options)

    def restart_with(self, *options):
        type(self).daemon_options = options
        self.restart()


class Events(LogTest):
    def test_transactions_and_compactions(self):
        self.ctl("sql", f"CREATE TABLE {(name := self.new_name())} (k int) PARTITIONED BY (p string)")
        self.expect("CREATE_TABLE")
        self.ctl("sql", f"INSERT INTO {name} VALUES (1, 'a/b'), (2, 'c'); SELECT * FROM {name}")
        opened, allocated, added, commit = self.expect("OPEN_TXN ALLOC_WRITE_ID_EVENT ADD_PARTITION COMMIT_TXN")
        txn = commit["txnid"]
        self.assertEqual((opened["fromTxnId"], allocated["txnIdList"], allocated["writeIdList"]), (txn, [txn], [1]))
        self.assertEqual(added["partitions"], [{"p": "a/b"}, {"p": "c"}])
        writes = self.client.get_all_write_event_info(hive.GetAllWriteEventInfoRequest(txn))
        self.assertEqual([(one.writeId, one.partition) for one in writes], [(1, "p=a%2Fb"), (1, "p=c")])
        self.assertEqual([object_of(hive.Partition, one.partitionObj) for one in writes], added["partitionListJson"])
        self.assertEqual(self.client.get_all_write_event_info(hive.GetAllWriteEventInfoRequest(txn, "other")), [])
        self.ctl("sql", f"BEGIN; INSERT INTO {name} VALUES (3, 'e'); ROLLBACK")
        self.assertEqual(self.expect("OPEN_TXN ALLOC_WRITE_ID_EVENT ABORT_TXN")[-1]["dbsUpdated"], ["d"])
        self.ctl("sql", f"INSERT INTO {name} VALUES (4, 'c')")
        self.expect("OPEN_TXN ALLOC_WRITE_ID_EVENT COMMIT_TXN")
        self.ctl("compact", f"{name}/p=c", "--type", "major", "--wait")
        _, commit, compaction = self.expect("OPEN_TXN COMMIT_TXN COMMIT_COMPACTION_EVENT")
        self.assertEqual([compaction[key] for key in ("txnid", "type", "partName")], [commit["txnid"], "MAJOR", "p=c"])

    def test_an_event_keeps_its_objects_after_they_are_gone(self):
        table = self.define(text_table(name := self.new_name(), keys="p", note='"é\n\x01\\'))
        before = self.client.add_partition(partition_of(table, "a", self.home / "away", inputFormat="Mine"))
        self.client.alter_partition(*name.split("."), partition_of(table, "a", numBuckets=3))
        after = self.client.get_partition(*name.split("."), ["a"])
        self.client.drop_table(*name.split("."), False)
        self.restart()
        created, added, altered, _ = self.expect("CREATE_TABLE ADD_PARTITION ALTER_PARTITION DROP_TABLE", catName="hive")
        self.assertEqual(created["tableObjJson"].parameters["note"], table.parameters["note"])
        self.assertEqual(added["partitionListJson"], [before])
        self.assertEqual((altered["partitionObjBeforeJson"], altered["partitionObjAfterJson"]), (before, after))

    def test_sql_reports_its_inserts_into_external_tables(self):
        name = self.new_name()
        self.ctl("sql", f"CREATE EXTERNAL TABLE {name} (k int) PARTITIONED BY (p int); INSERT INTO {name} VALUES (1, 1);"
                        f"INSERT OVERWRITE TABLE {name} VALUES (2, 1)")
        *_, insert, overwrite = self.expect("CREATE_TABLE ADD_PARTITION INSERT INSERT", eventTypeSkipList=TRANSACTIONS)
        self.assertEqual((insert["replace"], overwrite["replace"], insert["ptnObjJson"].values), ("false", "true", ["1"]))
        self.assertEqual(overwrite["files"], [f"file:{file}###" for file in (self.location(name) / "p=1").glob("0*")])

    def test_truncation(self):
        flat, parts = (self.define(text_table(self.new_name(), keys=keys)) for keys in ("", "p"))
        self.client.add_partition(partition_of(parts, "a"))
        for table in flat, parts:
            self.client.truncate_table("d", table.tableName, None)
        events = [one for one in events_after(self.client, self.last) if message_of(one).get("isTruncateOp") == "true"]
        self.assertEqual([(one.eventType, one.tableName) for one in events],
                         [("ALTER_TABLE", flat.tableName), ("ALTER_PARTITION", parts.tableName)])

    def test_fired_events_and_filters(self):
        table = self.define(text_table(name := self.new_name(), keys="p"))
        self.client.add_partitions([partition_of(table, value) for value in "abc"])
        inserts = [hive.InsertEventRequestData(value == "a", [f"file:/{value}"], partitionVal=[value]) for value in "abc"]
        for value, event in zip("abc", fire(self.client, name, insertDatas=inserts), strict=True):
            (found,) = events_after(self.client, event - 1, maxEvents=1)
            self.assertEqual((found.eventId, message_of(found)["files"]), (event, [f"file:/{value}###"]))
        self.client.fire_listener_event(hive.FireEventRequest(
            True, hive.FireEventRequestData(refreshEvent=True), *name.split("."), tblParams={"sender": "me"}))
        self.open(self.client)
        for count, database, options in ((7, "*", {}), (1, "other", {}), (6, "D", {"tableNames": [table.tableName.upper()]}),
                                         (3, "d", {"toEventId": self.last + 3}), (4, "d", {"limit": 4})):
            request = hive.NotificationEventsCountRequest(self.last, database, **options)
            self.assertEqual(self.client.get_notification_events_count(request).eventsCount, count)
        self.assertEqual(events_after(self.client, self.last, dbName="d", tableNames=["other"]), [])
        (reload,) = self.expect("RELOAD", eventTypeList=["RELOAD", "OPEN_TXN"], dbName="D")
        self.assertEqual((reload["refreshEvent"], reload["tableObjJson"].parameters["sender"]), ("true", "me"))

    def test_the_checksums_of_hive_2_are_not_taken_for_files(self):
        self.define(text_table(name := self.new_name()))
        for checksums in None, ["", "0000020000"]:
            fire(self.client, name, insertData=hive.InsertEventRequestData(None, checksums))
        self.assertEqual([one["files"] for one in self.expect("CREATE_TABLE INSERT INSERT")], [[]] * 3)

    def test_bad_requests_change_nothing(self):
        self.client.add_partition(partition_of(self.define(text_table(name := self.new_name(), keys="p")), "a"))
        self.expect("CREATE_TABLE ADD_PARTITION")
        good, missing, unnamed = (hive.InsertEventRequestData(False, [], partitionVal=one) for one in (["a"], ["b"], None))
        self.refuses("NO_SUCH_TABLE", fire, "d.none", insertData=good)
        self.refuses("NO_SUCH_PARTITION", fire, name, insertDatas=[good, missing])
        self.refuses("needs its partitionVal", fire, name, insertDatas=[good, unnamed])
        self.refuses("INVALID_REQUEST", fire, name, ["a", "b"], insertData=good)
        self.refuses("this kind of event", fire, name)
        self.refuses("catalog", events_after, 0, catName="spark")
        for last in self.last + 1, 2**63 - 1:
            self.refuses("from another metastore", events_after, last)
        self.assertEqual(events_after(self.client, -2**63, maxEvents=-1)[0].eventId, 1)
        self.expect("")


class Generated(CatalogTest):
    STATEMENTS = (
        "CREATE TABLE {t} (k int) PARTITIONED BY (p int)",
        "CREATE EXTERNAL TABLE {t} (k int) PARTITIONED BY (p int) STORED AS ORC TBLPROPERTIES ('external.table.purge'='true')",
        "CREATE TABLE {t} PARTITIONED BY (p) AS SELECT 1 k, {n} p", "BEGIN; CREATE TABLE {t} AS SELECT 1 k; ROLLBACK",
        "CREATE VIEW {t} AS SELECT {n} k", "DROP VIEW {t}", "DROP TABLE {t}", "UNDROP TABLE {t}", "ALTER TABLE {t} RENAME TO {u}",
        *["INSERT INTO {t} (k, p) VALUES (1, {n}), (2, {m})"] * 3, "TRUNCATE TABLE {t}", "ANALYZE TABLE {t} COMPUTE STATISTICS",
        "ALTER TABLE {t} ADD PARTITION (p={n})", "ALTER TABLE {t} DROP PARTITION (p={n})",
        "ALTER TABLE {t} PARTITION (p={n}) RENAME TO PARTITION (p={m})", "ALTER TABLE {t} ADD COLUMNS (c{n} int)",
        "ALTER TABLE {t} SET TBLPROPERTIES ('n'='{n}')",
        "ALTER TABLE {t} SET TBLPROPERTIES ('EXTERNAL'='FALSE', 'transactional'='true')",
        "CREATE DATABASE b", "ALTER DATABASE b SET DBPROPERTIES ('n'='{n}')", "DROP DATABASE b CASCADE")

    def test_a_follower_has_the_catalog(self):
        follower, dice, worked = Follower(), random.Random(1), 0
        steps = 800 if os.environ.get("SKEP_TEST_ALL_SEEDS") else 120
        self.ctl("create", "table", "a.t", "--columns", "k int")
        for step in range(steps):
            t, u = dice.sample(["a.t", "a.u", "b.t"], 2)
            statement = dice.choice(self.STATEMENTS).format(t=t, u=u, n=dice.randrange(3), m=dice.randrange(3))
            worked += self.try_ctl("sql", statement).returncode == 0
            if step % 50 == 49:
                self.restart()
            follower.follow(self.client)
            databases = set(self.client.get_all_databases()) - {"default"}
            self.assertEqual(follower.databases, {name: self.client.get_database(name) for name in databases}, statement)
            tables = {name: self.get(name) for name in (f"{db}.{one}" for db in databases for one in self.client.get_all_tables(db))}
            for name, table in tables.items():
                table.accessType = None
                partitions = {tuple(one.values) for one in self.client.get_partitions(*name.split("."), -1)}
                self.assertEqual(follower.partitions[name], partitions, statement)
            self.assertEqual(follower.tables, tables, statement)
        self.assertGreater(worked, steps / 5)


class FirstLog(LogTest):
    daemon_options = ("--notifications.retention", "0s")

    def test_earlier_changes_are_noticed(self):
        self.restart_with()
        self.refuses("WATCH_TOO_OLD", events_after, self.last)


class Settings(LogTest):
    def assert_behind(self):
        """Then does what the error says."""
        self.refuses("WATCH_TOO_OLD: the events after", events_after, self.last)
        self.assertGreater(current_id(self.client), self.last)
        self.last = current_id(self.client)
        self.restart_with()
        self.create("k int")
        self.expect("CREATE_TABLE")

    def test_old_events_expire(self):
        self.create("k int")
        self.restart_with("--notifications.retention", "1ms", "--txn.reaper-interval", "1s")

        def is_gone():
            try:
                return not events_after(self.client, self.last)
            except TApplicationException:
                return True

        wait_for(is_gone, "the event to expire")
        self.refuses("Notification events are missing in the meta store.", events_after, self.last)  # for Doris
        self.restart_with()
        name = self.create("k int").split(".")[1]
        self.assertRaisesRegex(TApplicationException, "WATCH_TOO_OLD", events_after, self.client, self.last, dbName="d")
        as_impala_asks = {"catName": "hive", "dbName": "d", "tableNames": [name]}
        self.assertEqual(events_after(self.client, self.last, **as_impala_asks)[-1].tableName, name)
        self.assertEqual(events_after(self.client, self.last, dbName="d", tableNames=["other"]), [])
        self.assertRaisesRegex(TApplicationException, "WATCH_TOO_OLD", self.client.get_notification_events_count,
                               hive.NotificationEventsCountRequest(self.last, "d"))
        self.assert_behind()

    def test_changes_without_a_log_are_noticed(self):
        self.restart_with("--notifications.retention", "0s")
        self.refuses("keeps no notification log", events_after, self.last)
        self.assertEqual(self.client.get_config_value("hive.metastore.dml.events", ""), "false")
        self.create("k int")
        meanwhile = current_id(self.client)
        self.create("k int")
        self.restart_with()
        self.assertEqual(self.client.get_config_value("hive.metastore.dml.events", ""), "true")
        self.refuses("WATCH_TOO_OLD", events_after, meanwhile)
        self.assert_behind()

    def test_a_restore_is_noticed(self):
        backup = json.loads(self.ctl("backup", "--json"))["path"]
        self.create("k int")
        self.expect("CREATE_TABLE")
        self.stop_daemon()
        self.assertIn("The notification log starts anew", run([*self.skepd_command(), "restore", backup]).stdout)
        self.restart()
        self.assert_behind()

    def test_compressed_messages(self):
        self.create("k int")
        (plain,) = events_after(self.client, self.last)
        self.addCleanup(self.restart_with)
        self.restart_with("--notifications.format", "gzip")
        (event,) = events_after(self.client, self.last)
        self.assertEqual(gzip.decompress(base64.b64decode(event.message)).decode(), plain.message)
        self.assertEqual((plain.messageFormat, event.messageFormat), ("json-0.2", "gzip(json-2.0)"))


class Takeover(GroupTest):
    def events_at(self, daemon):
        wait_for(lambda: "thrift.ready" in daemon.log(), "the endpoint")
        with socket.create_connection(("127.0.0.1", daemon.settings["thrift.listen"])) as connection:
            return events_after(MetastoreService.Client(protocol_of(connection)), 0)

    def test_the_log_goes_on(self):
        for daemon in self.daemons:
            daemon.settings["thrift.listen"] = free_port()
        self.start()
        before = self.events_at(self.a)
        self.a.stop(signal.SIGKILL)
        self.sql("CREATE DATABASE later")
        *same, new = self.events_at(self.b)
        self.assertEqual((same, new.eventId, new.dbName), (before, len(before) + 1, "later"))
        self.assertEqual(before[0].eventType, "CREATE_TABLE")
