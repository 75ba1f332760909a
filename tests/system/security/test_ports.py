"""Whom the gRPC port and the status page admit, and what the audit log says of them. The Thrift port is in thrift-endpoint."""

import base64
import contextlib
import fcntl
import grp
import http.client
import json
import os
import re
import select
import shlex
import signal
import socket
import struct
import sys
import threading
import unittest
from pathlib import Path

import grpc

from tests.support.daemon.other_user import NOBODY, connect_as_nobody, need_root
from tests.support.daemon.secure_daemon import METHODS, OPERATIONS, Client, SecureDaemonTest, hello
from tests.support.harness import DaemonTest, only_if, wait_for
from tests.support.launcher import SKEPD, run
from tests.support.paths import ROOT

PAGES = ("/", "/table?name=default.pay", "/metrics")
# Each command that asks the server, with arguments that the daemon's own user could give.
COMMANDS = """status; show transactions; show locks; show compactions; show tables; show table default.pay; show deltas default.pay;
    show snapshot default.pay; show databases; show partitions default.pay; show sizes; explain lock 1; explain cleaner;
    explain compaction default.pay; explain transaction 1; watch events; describe default.pay; doctor; read default.pay;
    sql 'DELETE FROM pay'; ingest default.pay rows.csv; load default.pay rows.csv; truncate table default.pay --yes;
    erase default.pay --where id=1 --yes; trash list default.pay; trash empty --yes; trash limit 1GiB; repair default.pay;
    accept-files default.pay --yes; accept-warehouse warehouse --yes; compact default.pay --type major;
    cancel compaction 1 --yes;
    abort transactions 1 --yes; release lock 1 --yes; create database other; set properties default.pay a=b;
    drop table default.pay --purge --yes; add partition default.pay/p=2; alter table default.pay --add-columns 'n int';
    rename table default.pay default.mine; register table default.mine warehouse; import warehouse; export default.pay out;
    iceberg sync default.pay --to default.copy; move table default.pay warehouse/mine; replicate default.pay --to {endpoint};
    failback default.pay --to {endpoint}; promote default.pay --yes; backup; reload; handover"""
# These work on files that their user may open.
OFFLINE = {"assess", "read-splits", "dump", "orc", "check", "compact-dir", "upgrade-check", "token", "convert-config", "completion", "man"}


def page(connection, path, authorization=None, host="localhost"):
    client = http.client.HTTPConnection(host)
    client.sock = connection
    with contextlib.closing(client):
        client.request("GET", path, headers={"Authorization": authorization} if authorization else {})
        reply = client.getresponse()
        return reply.status, reply.read().decode()


def ports_of(home):
    log = (home / "log").read_text()
    return [int(re.findall(rf"{event}.ready .*?[0-9]\.[0-9]:(\d+)", log)[-1]) for event in ("daemon", "monitor")]


class OpenDaemon(DaemonTest):
    """Has the default endpoints, moved to a private path and a free port."""

    host = "127.0.0.1"
    config = ""

    @classmethod
    def skepd_command(cls):
        cls.home.chmod(0o755)
        (cls.home / "skepd.toml").write_text(cls.config)
        return [*super().skepd_command(), "--server.listen", f"{cls.host}:0", "--monitor.listen", f"{cls.host}:0",
                "--audit.target", cls.home / "audit", "--config", cls.home / "skepd.toml"]

    def audit(self):
        return [json.loads(line) for line in (self.home / "audit").read_text().splitlines()]

    def configure(self, text):
        def reloads():
            return (self.home / "log").read_text().count("config.reloaded")

        before = reloads()
        (self.home / "skepd.toml").write_text(text)
        self.daemon.send_signal(signal.SIGHUP)
        wait_for(lambda: reloads() > before, "the reload")


class SecondUser(OpenDaemon):
    def setUp(self):
        need_root()
        self.configure("")
        self.port, self.monitor = ports_of(self.home)
        self.ctl("sql", "CREATE TABLE IF NOT EXISTS pay (id int) PARTITIONED BY (p int); INSERT OVERWRITE TABLE pay VALUES (1, 1)")
        self.nobody = self.relay()

    def relay(self):
        """An endpoint whose connections reach the port as those of nobody, who may not be able to run our programs."""
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.addCleanup(listener.shutdown, socket.SHUT_RDWR)

        def pass_on(client):
            with client, connect_as_nobody(self.port) as server, contextlib.suppress(ConnectionError):
                while data := (source := select.select([client, server], [], [])[0][0]).recv(1 << 16):
                    (server if source is client else client).sendall(data)

        def accept():
            with contextlib.suppress(OSError):
                while True:
                    threading.Thread(target=pass_on, args=(listener.accept()[0],), daemon=True).start()

        threading.Thread(target=accept, daemon=True).start()
        return f"127.0.0.1:{listener.getsockname()[1]}"

    def is_admitted(self):
        return self.try_ctl("-e", self.nobody, "status").returncode == 0

    def test_every_call_is_refused(self):
        client = Client(self.nobody)
        self.addCleanup(client.channel.close)
        for call, methods in ((client.call, METHODS), (client.operation, OPERATIONS)):
            for method in methods:
                code, detail = call(method, **({"hello": hello()} if method == "Session" else {}))
                self.assertEqual((code, 'add "nobody" to auth.trusted' in detail), ("UNAUTHENTICATED", True), method)
        self.assertEqual(client.call("grpc.health.v1.Health.Check")[0], "OK")

    def test_every_command_is_refused(self):
        commands = [shlex.split(command) for command in COMMANDS.format(endpoint=self.nobody).split(";")]
        documented = set(re.findall(r"^### skepctl (\S+)$", (ROOT / "docs/commands.md").read_text(), re.MULTILINE))
        self.assertEqual({command[0] for command in commands}, documented - OFFLINE)
        (self.home / "rows.csv").write_text("id,p\n2,1\n")
        for command in commands:
            with self.subTest(command):
                done = self.try_ctl("-e", self.nobody, *command)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn("user nobody is not admitted", done.stderr + done.stdout)
        self.assertEqual(self.ctl("-e", f"127.0.0.1:{self.port}", "sql", "-o", "hive", "SELECT * FROM pay"), "1\t1\n")
        self.assertEqual({(event["user"], event["role"]) for event in self.audit() if event["outcome"] == "UNAUTHENTICATED"},
                         {("nobody", "none")})

    def test_one_setting_admits_the_user_until_it_is_removed(self):
        for entry in ("nobody", "@" + grp.getgrgid(NOBODY.pw_gid).gr_name, "127.0.0.1", "::1", "0.0.0.0/0"):
            self.configure(f'auth.trusted = ["{entry}"]')
            self.assertTrue(self.is_admitted(), entry)
            self.assertEqual(page(connect_as_nobody(self.monitor), "/")[0], 200)
        self.ctl("-e", self.nobody, "backup")
        self.assertEqual([self.audit()[-1][key] for key in ("action", "user", "authentication")], ["CreateBackup", "nobody", "peer"])
        self.configure('auth.trusted = ["daemon", "@daemon", "10.0.0.0/8", "fd00::/8"]')
        self.assertFalse(self.is_admitted())

    def test_the_port_follows_the_group_and_the_directory_of_the_socket(self):
        self.addCleanup(os.chown, self.home, 0, 0)
        self.addCleanup(self.home.chmod, 0o755)
        for owner, group, mode, admitted in ((0, NOBODY.pw_gid, 0o2750, True), (0, NOBODY.pw_gid, 0o2700, False),
                                             (0, NOBODY.pw_gid, 0o755, False), (NOBODY.pw_uid, 0, 0o700, False), (0, 1, 0o2755, False)):
            os.chown(self.home, owner, group)
            self.home.chmod(mode)
            self.configure("")
            self.assertEqual(self.is_admitted(), admitted, oct(mode))
        self.assertIn(f"add the user to the group {grp.getgrgid(1).gr_name}", self.try_ctl("-e", self.nobody, "status").stderr)

    def test_the_pages_are_refused_but_not_the_health_checks(self):
        for path in PAGES:
            self.assertEqual(page(connect_as_nobody(self.monitor), path),
                             (403, 'user nobody is not admitted; add "nobody" to monitor.trusted and reload skepd\n'))
            self.assertEqual(page(socket.create_connection(("127.0.0.1", self.monitor)), path)[0], 200)
        for path in ("/livez", "/readyz"):
            self.assertEqual(page(connect_as_nobody(self.monitor), path), (200, "ok\n"))
        self.configure('monitor.trusted = ["nobody"]')
        self.assertEqual([page(connect_as_nobody(self.monitor), path)[0] for path in PAGES], [200] * 3)
        self.assertFalse(self.is_admitted())


@only_if(run(["unshare", "-rn", "true"]).returncode == 0)
class InANetworkOfItsOwn(unittest.TestCase):
    def test_other_hosts(self):
        done = run(["unshare", "-rn", sys.executable, "-B", "-m", "unittest", "test_ports.OtherHosts"],
                   env={**os.environ, "SKEP_TEST_OWN_NETWORK": "1"})
        self.assertEqual((done.returncode, "Ran 1 test" in done.stderr), (0, True), done.stderr)


@only_if("SKEP_TEST_OWN_NETWORK" in os.environ)
class OtherHosts(OpenDaemon):
    host = "0.0.0.0"
    config = 'auth.trusted = ["10.9.1.0/25"]\nmonitor.trusted = ["10.9.1.200"]'

    @classmethod
    def setUpClass(cls):
        set_flags, set_address = 0x8914, 0x8916
        with socket.socket() as control:
            fcntl.ioctl(control, set_flags, struct.pack("16sH22x", b"lo", 1))
            for last in (127, 128, 200):
                fcntl.ioctl(control, set_address, struct.pack("16sH2x4B16x", b"lo:%d" % last, socket.AF_INET, 10, 9, 1, last))
        super().setUpClass()

    def test_only_the_named_networks_are_admitted(self):
        port, monitor = ports_of(self.home)
        for host, status in (("10.9.1.127", 200), ("10.9.1.128", 403), ("10.9.1.200", 200), ("127.0.0.1", 200)):
            self.assertEqual(page(socket.create_connection((host, monitor), source_address=(host, 0)), "/metrics")[0], status, host)
        self.ctl("-e", f"10.9.1.127:{port}", "backup")
        self.assertEqual((self.audit()[-1]["user"], self.audit()[-1]["authentication"]), ("root", "claimed"))
        self.ctl("-e", f"localhost:{port}", "status")
        self.configure("")
        self.assertIn('host 10.9.1.127 is not admitted; add "10.9.1.127"', self.try_ctl("-e", f"10.9.1.127:{port}", "status").stderr)


class Configuration(DaemonTest):
    def check(self, *options):
        return run([SKEPD, "--check-config", "--store.path", self.home / "store/other.db", *options])

    def test_a_listener_for_other_hosts_needs_the_line_that_the_error_gives(self):
        for listener in ("server.listen", "thrift.listen", "monitor.listen"):
            for address in ("0.0.0.0:7083", "[::]:7083", "skep.example.com:7083"):
                done = self.check(f"--{listener}", address, "--auth.trusted", "trino")
                self.assertEqual(done.returncode, 64)
                [line] = re.findall(r"as in (\S+ = \[.*\])", done.stderr)
                self.assertEqual(self.check(f"--{listener}", address, "--config", self.file(line)).returncode, 0)

    def test_what_is_no_user_or_network_is_refused(self):
        for entry in ("*", "10.0.0.0/33", "10.0.0", "10.0.0.*", "10.0.0.0/", "127.0.0.256", "::/129", "host:9083", "@"):
            self.assertIn("local users, @groups or networks", self.check("--auth.trusted", entry).stderr, entry)
        self.assertIn("grant roles", self.check("--auth.trusted", "trino", "--auth.enabled", "true").stderr)


class PagesWithAuthentication(SecureDaemonTest):
    daemon_options = ("--monitor.listen", "127.0.0.1:0")

    def get(self, path, authorization=None):
        return page(socket.create_connection(("127.0.0.1", ports_of(self.home)[1])), path, authorization)[0]

    def test_names_need_the_reader_role(self):
        self.ctl("sql", "CREATE TABLE pay (id int)")
        roleless = self.new_token("guest", "none").read_text().strip()
        self.reload()
        reader = (self.home / "reader.token").read_text().strip()
        for authorization, status in ((None, 401), ("Bearer wrong", 401), (f"Bearer {roleless}", 401), ("Basic !", 401),
                                      (f"Bearer {reader}", 200), ("Basic " + base64.b64encode(f"x:{reader}".encode()).decode(), 200)):
            self.assertEqual([self.get(path, authorization) for path in PAGES], [status] * 3, authorization)
        self.assertEqual([self.get("/livez"), self.get("/readyz")], [200, 200])
        self.assertEqual(self.client(None).call("GetStatus")[0], "UNAUTHENTICATED")


class Pages(OpenDaemon):
    def test_loopback_is_not_served_under_the_name_of_a_web_site(self):
        def status(path, host):
            return page(socket.create_connection(("127.0.0.1", ports_of(self.home)[1])), path, host=host)[0]

        self.ctl("sql", "CREATE TABLE pay (id int)")
        for host in ("site.example", "site.example:7084", "localhost.example", "127.0.0.1.example:7084"):
            self.assertEqual([status(path, host) for path in (*PAGES, "/livez", "/readyz")], [403, 403, 403, 200, 200], host)
        for host in ("localhost", "LocalHost:9000", "127.0.0.1:7084", "[::1]", "[::1]:7084"):
            self.assertEqual([status(path, host) for path in PAGES], [200] * 3, host)


class Audit(OpenDaemon):
    def test_it_records_a_truncate_and_no_insert(self):
        def targets(statement):
            before = len(self.audit())
            self.ctl("sql", statement)
            return "; ".join(event["target"] for event in self.audit()[before:])

        self.ctl("sql", "CREATE TABLE a (k int) PARTITIONED BY (p int); CREATE EXTERNAL TABLE e (k int); INSERT INTO e VALUES (1)")
        self.assertEqual(targets("INSERT INTO a VALUES (1, 1), (2, 2); DELETE FROM a WHERE k = 2"), "")
        self.assertRegex(targets("TRUNCATE TABLE a PARTITION (p = 1)"), 'default.a .*"p=1" operation=WRITE_OPERATION_OVERWRITE')
        self.assertRegex(targets("TRUNCATE TABLE e FORCE"), "default.e .*kind=KIND_OVERWRITE")

    def test_it_says_who_changed_what(self):
        self.ctl("sql", "CREATE DATABASE d; CREATE TABLE d.t (k int) TBLPROPERTIES ('team'='a', 'old'='x', 'jdbc.password'='sesame')")
        for statement, change in (
            ("ALTER TABLE d.t ADD COLUMNS (note string)", "d.t column note: none -> 'string'"),
            ("ALTER TABLE d.t CHANGE k k bigint", "d.t column k: 'int' -> 'bigint'"),
            ("ALTER TABLE d.t SET TBLPROPERTIES ('team'='b')", "d.t property team: 'a' -> 'b'"),
            ("ALTER TABLE d.t UNSET TBLPROPERTIES ('old')", "d.t property old: 'x' -> none"),
            ("ALTER TABLE d.t SET TBLPROPERTIES ('jdbc.password'='sesame2')", "d.t property jdbc.password: *** -> ***"),
            ("ALTER TABLE d.t SET TBLPROPERTIES ('sort.key'='k')", "d.t property sort.key: none -> 'k'"),
            ("ALTER TABLE d.t SET TBLPROPERTIES ('fs.s3a.access.key'='sesame')", "access.key: none -> ***"),
            ("ALTER TABLE d.t RENAME TO d.u", "d.t name: 'd.t' -> 'd.u'"),
            ("ALTER DATABASE d SET DBPROPERTIES ('team'='c')", "d property team: none -> 'c'"),
        ):
            before = len(self.audit())
            self.ctl("sql", statement)
            self.assertIn(change, "; ".join(event["changes"] for event in self.audit()[before:]))
        old, new = self.location("d.t"), self.home / "warehouse/moved"
        self.ctl("move", "table", "d.u", new)
        self.assertIn(f"d.u location: '{old}' -> '{new}'", "; ".join(event["changes"] for event in self.audit()))
        self.ctl("sql", "CREATE TABLE p (k int) PARTITIONED BY (p int); INSERT INTO p VALUES (1, 1); "
                        "ALTER TABLE p PARTITION (p = 1) RENAME TO PARTITION (p = 2)")
        self.assertRegex(self.audit()[-1]["target"], '"p=2".*dropped_partitions="p=1"')
        self.assertEqual({(event["user"], event["authentication"]) for event in self.audit()},
                         {(run(["id", "-un"]).stdout.strip(), "peer")})
        self.assertNotIn("sesame", (self.home / "audit").read_text())


class Limits(OpenDaemon):
    def peak(self):
        return int(re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{self.daemon.pid}/status").read_text())[0]) >> 10

    def test_a_request_past_the_limit_takes_no_memory(self):
        def comment(size):  # a CreateDatabaseRequest whose second field has that size
            return b"\x12" + bytes([size & 127 | 128, size >> 7 & 127 | 128, size >> 14 & 127 | 128, size >> 21]) + b"x" * size

        before = self.peak()
        with grpc.insecure_channel(self.env["SKEP_ENDPOINT"]) as channel:
            create = channel.unary_unary("/skep.v1.TableService/CreateDatabase")
            for number, compression in enumerate((grpc.Compression.Gzip, grpc.Compression.Deflate)):
                create(b"\x0a\2d%d" % number + comment(3000), compression=compression)
                self.assertIn("x" * 3000, self.ctl("show", "databases", "--json"))
                for call in (create, lambda request, **options: next(
                        channel.stream_stream("/skep.v1.SessionService/Session")(iter([request]), **options))):
                    with self.assertRaisesRegex(grpc.RpcError, "server.max_message"):
                        call(comment(100 << 20), compression=compression)
        self.assertLess(self.peak() - before, 60)

    def test_an_endless_http_request_is_cut_off(self):
        for line in (b"x" * 4096, b"Name: value\r\n" * 300):
            with socket.create_connection(("127.0.0.1", ports_of(self.home)[1])) as connection, self.assertRaises(ConnectionError):
                connection.sendall(b"GET /livez HTTP/1.1\r\nHost: ")
                for _ in range(10_000):
                    connection.sendall(line)
