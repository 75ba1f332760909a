"""Every method with every role, ownership, and the audit log."""

import re
import signal

import grpc

from tests.support.daemon.secure_daemon import (
    METHODS,
    OPERATIONS,
    Client,
    Feed,
    SecureDaemonTest,
    hello,
    lock_on,
    name_of,
)
from tests.support.harness import wait_for
from tests.support.paths import ROOT

ROLES = ("reader", "writer", "worker", "operator")
DENIED = "PERMISSION_DENIED"
READ_ONLY = {"type": "TRANSACTION_TYPE_READ_ONLY", "user": "claimed"}
LEAST_REQUESTS: dict = {"OpenTransactions": READ_ONLY, "BeginTransaction": {"open": READ_ONLY}}


def documented_roles():
    manual = (ROOT / "docs/clients.md").read_text()
    rows = re.findall(rf"^\| ({'|'.join(ROLES)}) \| ([^|]+) \|$", manual, re.MULTILINE)
    return {method: role for role, methods in rows for method in methods.split(", ")}


class Roles(SecureDaemonTest):
    daemon_options = ("--compactor.workers", "0")

    def ok(self, outcome):
        self.assertEqual(outcome[0], "OK", outcome[1])
        return outcome[1]

    def open(self, client, **request):
        return self.ok(client.call("OpenTransactions", **{"user": "claimed", **request}))["first_txn_id"]

    def transaction(self, txn):
        return self.ok(self.client("reader").call("GetTransaction", txn_id=txn))["transaction"]

    def test_every_method_with_every_role(self):
        needs = documented_roles()
        self.assertEqual(set(needs), {*METHODS, *OPERATIONS})
        for role in (None, *ROLES):
            client = self.client(role)
            for call, methods in ((client.call, METHODS), (client.operation, OPERATIONS)):
                for method in methods:
                    request: dict = {"hello": hello()} if method == "Session" else LEAST_REQUESTS.get(method, {})
                    code, detail = call(method, **request)
                    with self.subTest(role=role, method=method, call=call.__name__, detail=detail):
                        if role is None:
                            self.assertEqual(code, "UNAUTHENTICATED")
                        elif needs[method] in ("reader", role) or role == "operator":
                            self.assertIn(code, ("OK", "INVALID_ARGUMENT", "NOT_FOUND", "FAILED_PRECONDITION"))
                        else:
                            self.assertEqual(code, DENIED)

    def test_health_needs_no_credentials_and_a_wrong_token_is_refused(self):
        self.assertEqual(self.client(None).call("grpc.health.v1.Health.Check"), ("OK", {"status": "SERVING"}))
        digest = (self.home / "tokens").read_text().split()[2]
        for endpoint in (self.tcp(), self.env["SKEP_ENDPOINT"]):
            for token in ("skep_wrong", digest):
                self.assertEqual(Client(endpoint, token).call("GetStatus")[0], "UNAUTHENTICATED")

    def test_what_a_request_asks_for_decides_too(self):
        table = self.create("k int")
        reader, writer = self.client("reader"), self.client("writer")
        reading, writing = self.open(reader, **READ_ONLY), self.open(writer)
        replica = {"replication_policy": "p", "source_txn_ids": [1]}
        for client, method, request in (
            (reader, "OpenTransactions", {"user": "u"}),
            (reader, "BeginTransaction", {"open": {"user": "u"}}),
            (reader, "BeginTransaction", {"open": READ_ONLY, "write_tables": [name_of(table)]}),
            (reader, "BeginTransaction", {"open": READ_ONLY, "locks": lock_on(table, "EXCLUSIVE")}),
            (reader, "AcquireLocks", {"user": "u", "components": lock_on(table, "EXCLUSIVE")}),
            (reader, "CommitTransaction", {"txn_id": reading, "properties": [{"table": name_of(table), "key": "_meta"}]}),
            (reader, "CommitTransaction", {"txn_id": reading, "alterations": [{"table": name_of(table)}]}),
            (writer, "CommitTransaction", {"txn_id": writing, "alterations": [{"table": name_of(table), "purge": True}]}),
            (writer, "CommitTransaction", {"replication_policy": "p", "source_txn_id": 1}),
            (writer, "OpenTransactions", {"user": "u", "type": "TRANSACTION_TYPE_REPL_CREATED", **replica}),
            (writer, "AllocateWriteIds", {"table": name_of(table), "replication_policy": "p"}),
            (writer, "AbortTransactions", replica),
            (writer, "AbortTransactions", {"user": "reader"}),
            (writer, "AbortTransactions", {"min_age": "0s"}),
            (writer, "ReleaseLock", {"lock_id": 1, "force": True}),
        ):
            with self.subTest(method=method, request=request):
                self.assertEqual(client.operation(method, **request)[0], DENIED)
                if method in METHODS:
                    self.assertEqual(client.call(method, **request)[0], DENIED)
        self.ok(reader.call("AcquireLocks", txn_id=reading, components=lock_on(table, "SHARED_READ")))
        self.ok(reader.call("CommitTransaction", txn_id=reading))
        self.ok(writer.call("CommitTransaction", txn_id=writing))

    def test_a_user_cannot_touch_the_transaction_or_lock_of_another(self):
        table = self.create("k int")
        self.new_token("rival", "writer")
        self.reload()
        owner, rival = self.client("writer"), self.client("rival")
        txn, own = self.open(owner, user="rival"), self.open(rival, user="writer")
        self.assertEqual((self.transaction(txn)["user"], self.transaction(own)["user"]), ("writer", "rival"))
        locks = [self.ok(owner.call("AcquireLocks", components=lock_on(table, "SHARED_READ"), **whose))["lock_id"]
                 for whose in ({"txn_id": txn}, {"user": "rival"})]
        self.stop_daemon()
        self.start_daemon()
        owner, rival = self.client("writer"), self.client("rival")
        attempts = [("HeartbeatTransactions", {"lock_ids": [lock]}) for lock in locks]
        for name, method in METHODS.items():
            fields = method.input_type.fields_by_name
            if name.startswith(("GetTransaction", "List", "Explain")) and name != "ListPartitions":
                continue
            if "txn_id" in fields:
                attempts.append((name, {"txn_id": txn}))
            if "txn_ids" in fields:
                attempts.append((name, {"txn_ids": [own, txn]}))
            if "lock_id" in fields:
                attempts += [(name, {"lock_id": lock}) for lock in locks]
        self.assertGreaterEqual(len(attempts), 19)
        for method, request in attempts:
            with self.subTest(method=method, request=request):
                self.assertEqual(rival.call(method, **request)[0], DENIED)
                if method in OPERATIONS:
                    self.assertEqual(rival.operation(method, **request)[0], DENIED)
        self.assertEqual({self.transaction(t)["state"] for t in (txn, own)}, {"TRANSACTION_STATE_OPEN"})
        self.ok(owner.call("ReleaseLock", lock_id=locks[1]))
        self.ok(rival.call("AbortTransactions", txn_ids=[own], by_operator=True))
        self.assertEqual(self.transaction(own)["abort_cause"], "ABORT_CAUSE_USER")
        self.ok(self.client("operator").call("AbortTransactions", txn_ids=[txn]))
        event = self.audit()[-1]
        del event["time"], event["peer"]
        self.assertEqual(event, {"action": "AbortTransactions", "user": "operator", "role": "operator",
                                 "authentication": "token", "target": f"txn_ids={txn}", "outcome": "OK", "message": "",
                                 "proxy": "", "changes": "", "refusals_omitted": event["refusals_omitted"]})

    def test_the_transaction_of_a_compaction_belongs_to_nobody(self):
        table = self.create("k int")
        self.insert(table, [{"k": 1}])
        self.ctl("compact", table, "--type", "major")
        txn = self.ok(self.client("worker").call("ClaimCompaction", worker="w"))["compaction"]["txn_id"]
        user = self.transaction(txn)["user"]
        self.new_token(user, "writer")
        self.reload()
        code, message = self.client(user).call("AbortTransactions", txn_ids=[txn])
        self.assertEqual(code, DENIED)
        self.assertIn("belongs to a compaction", message)

    def test_a_session_cannot_be_taken_over_or_fenced_by_another_user(self):
        session = hello()
        self.ok(self.client("writer").call("Session", hello=session))
        later = {**session, "epoch": 2}
        self.assertEqual(self.client("reader").call("Session", hello={**later, "resume": True})[0], DENIED)
        self.assertEqual(self.client("reader").call("FenceSession", **later)[0], DENIED)
        self.ok(self.client("writer").call("Session", hello={**later, "resume": True}))

    def test_revoking_a_token_ends_its_streams(self):
        tokens = (self.home / "tokens").read_text()
        self.new_token("leaver", "writer")
        self.assertEqual(self.client("leaver").call("GetStatus")[0], "UNAUTHENTICATED")
        self.reload()
        client = self.client("leaver")
        with Feed({"hello": hello()}) as feed:
            streams = [client.stream("Session", feed), client.stream("WatchEvents", [{}])]
            for stream in streams:
                next(stream)
            (self.home / "tokens").write_text(tokens)
            self.reload()
            feed.queue.put({"operations": [{"number": 1, "open_transactions": {"user": "u"}}]})
            self.create("k int")
            for stream in streams:
                with self.assertRaises(grpc.RpcError) as raised:
                    next(stream)
                self.assertEqual(raised.exception.code().name, "UNAUTHENTICATED")
        self.assertNotIn("leaver", self.ctl("show", "transactions"))

    def test_a_token_expires(self):
        self.new_token("brief", "reader", "--expires", "1ms")
        self.new_token("lasting", "reader", "--expires", "90d")
        self.reload()
        self.assertIn("the token of brief expired at", self.client("brief").call("GetStatus")[1])
        self.ok(self.client("lasting").call("GetStatus"))


class Audit(SecureDaemonTest):
    def test_the_audit_log_has_outcomes_and_no_secrets(self):
        table = self.create("k int", "--set", "password=hunter2")
        self.fails("ALREADY_EXISTS", "create", "table", table, "--columns", "k int")
        self.insert(table, [{"k": 1}])
        self.ctl("drop", "table", table, "--yes")
        events = [(e["action"], e["authentication"], e["outcome"]) for e in self.audit() if f"={table} " in e["target"] + " "]
        self.assertEqual(events, [("CreateTable", "peer", "OK"), ("CreateTable", "peer", "ALREADY_EXISTS"),
                                  ("DropTable", "peer", "OK")])
        self.client("reader").call("DropDatabase", name='x"\n{"action":"Forged"}')
        self.assertEqual([self.audit()[-1][key] for key in ("action", "user", "outcome")], ["DropDatabase", "reader", DENIED])
        written = (self.home / "audit").read_text() + (self.home / "log").read_text()
        for secret in ("hunter2", (self.home / "reader.token").read_text().strip()):
            self.assertNotIn(secret, written)


class AuditFlood(SecureDaemonTest):
    def test_refusals_are_recorded_or_counted_and_the_file_can_be_rotated(self):
        self.reload()
        (self.home / "audit").rename(self.home / "audit.1")
        self.daemon.send_signal(signal.SIGUSR1)
        wait_for((self.home / "audit").exists, "the new audit log")
        self.reload()
        stranger = self.client(None)
        for call in [stranger.stream("GetStatus", [{}]) for _ in range(300)]:
            self.assertEqual(call.code().name, "UNAUTHENTICATED")
        self.reload()
        events = self.audit()
        seconds = [event["time"][:19] for event in events if event["action"] == "GetStatus"]
        self.assertEqual(len(seconds) + sum(event["refusals_omitted"] for event in events), 300)
        self.assertLessEqual(max(map(seconds.count, seconds)), 100)


class DatabaseMaintenance(SecureDaemonTest):
    config = 'grants = ["own:writer:gus", "own:operator:olga"]\n'

    def test_converting_and_importing_need_the_operator_of_the_database(self):
        self.ctl("sql", "CREATE DATABASE own; CREATE DATABASE other; CREATE EXTERNAL TABLE own.t STORED AS ORC AS SELECT 1 AS k")
        as_gus, as_olga = (("--endpoint", self.tcp(), "--token-file", self.new_token(user, "none")) for user in ("gus", "olga"))
        self.reload()
        out = self.home / "export"
        self.ctl("sql", f"EXPORT TABLE own.t TO '{out}'", *as_gus)
        for statement in (f"IMPORT TABLE own.copy FROM '{out}'", "ALTER TABLE own.t CONVERT TO ACID",
                          "ALTER TABLE own.copy CONVERT TO ACID TBLPROPERTIES ('transactional_properties' = 'insert_only')"):
            self.assertIn("needs the operator role", self.try_ctl("sql", statement, *as_gus).stderr)
            self.ctl("sql", statement, *as_olga)
        for table in ("own.t", "own.copy"):
            self.assert_rows(table, [{"k": 1}], *as_gus)
        for target, place in (("other.t", ""), ("own.u", f"LOCATION '{self.home}/warehouse/other.db/u'")):
            self.assertIn("may not", self.try_ctl("sql", f"IMPORT TABLE {target} FROM '{out}' {place}", *as_olga).stderr)
        self.assertEqual(list((self.home / "warehouse").glob("other.db/*")), [])


class DatabaseRoles(SecureDaemonTest):
    config = 'grants = ["own:writer:gus", "shared:reader:gus"]\n'

    def test_a_user_works_in_the_databases_granted_and_sees_no_other(self):
        for table in ("own.t", "shared.t", "secret.t"):
            self.ctl("ingest", table, "--create", stdin='{"k": 1}\n')
        as_gus = ("--endpoint", self.tcp(), "--token-file", self.new_token("gus", "none"))
        self.reload()
        self.ctl("sql", "CREATE TABLE own.copy AS SELECT * FROM shared.t; UPDATE own.copy SET k = 2; "
                        "INSERT INTO own.t SELECT * FROM own.copy", *as_gus)
        self.assert_rows("own.t", [{"k": 1}, {"k": 2}], *as_gus)
        self.assert_rows("own.t", [{"k": 1}], "--as-of=1", *as_gus)
        self.ctl("compact", "own.t", "--type", "major", "--wait", *as_gus)
        self.ctl("export", "own.t", self.home / "own", *as_gus)
        self.fails("the location of shared.t", "export", "own.t", self.home / "warehouse/shared.db/t/own", *as_gus)
        refusal = self.fails("the location of another table", "export", "own.t", self.home / "warehouse/secret.db/t/own", *as_gus)
        self.assertNotIn("secret.t", refusal)
        for command in (("read", "secret.t"), ("show", "table", "secret.t"), ("show", "tables"), ("show", "transactions"),
                        ("sql", "DELETE FROM shared.t"), ("sql", "INSERT INTO own.t SELECT * FROM secret.t"),
                        ("read", "secret.t", "--as-of=1"), ("sql", "ALTER TABLE shared.t EXECUTE ROLLBACK(0)"),
                        ("sql", "UNDROP TABLE own.gone"), ("erase", "own.t", "--where=true", "--yes"),
                        ("rename", "table", "own.t", "shared.moved"), ("drop", "table", "own.t", "--yes")):
            with self.subTest(command):
                self.assertIn("may not", self.try_ctl(*command, *as_gus).stderr)
        self.assertEqual(len(self.read("own.t")), 2)
        secret = self.client("reader").call("GetTable", name=name_of("secret.t"))[1]["table"]["table_id"]
        self.assertEqual(self.client("gus").call("GetFiles", table_id=secret, partitions=[""])[0], DENIED)


class ExternalTableOfAWriter(SecureDaemonTest):
    def test_a_writer_creates_an_external_table_from_a_query(self):
        self.ctl("create", "database", "d")
        as_writer = ("--endpoint", self.tcp(), "--token-file", self.home / "writer.token")
        done = self.try_ctl("sql", "CREATE EXTERNAL TABLE d.copy AS SELECT 1 AS k", *as_writer)
        self.assertIn("created d.copy with 1 row", done.stderr)
        self.assert_rows("d.copy", [{"k": 1}], *as_writer)


class DatabaseLocation(SecureDaemonTest):
    def test_an_import_goes_to_the_location_of_its_database(self):
        place, out = self.home / "warehouse/lake", self.home / "export"
        self.assertEqual(self.client("operator").call("CreateDatabase", name="d", location=str(place))[0], "OK")
        self.ctl("sql", f"CREATE TABLE d.t AS SELECT 1 AS k; EXPORT TABLE d.t TO '{out}'; IMPORT TABLE d.u FROM '{out}'")
        self.assertTrue((place / "u").is_dir())
