"""TLS, certificates, Unix users and token files, as operators and users meet them."""

import contextlib
import grp
import json
import os
import pwd
import re
import select
import shutil
import socket
import threading
import time
import urllib.request

from tests.support.daemon.certificates import make_certificate
from tests.support.daemon.secure_daemon import SecureDaemonTest
from tests.support.harness import skip, wait_for
from tests.support.launcher import SKEPCTL, SKEPD, run


def certificate(name):
    return "--tls-cert", f"{name}.crt", "--tls-key", f"{name}.key"


class SecurityTest(SecureDaemonTest):
    def refused(self, code, message, *args):
        done = self.try_ctl(*args)
        self.assertEqual(done.returncode, code, done.stderr)
        self.assertIn(message, done.stderr)


class Tls(SecurityTest):
    client_auth = "optional"

    @classmethod
    def skepd_command(cls):
        if not (cls.home / "ca.crt").exists():
            for name, issuer in (("ca", None), ("other-ca", None), ("server", "ca"), ("ann", "ca"), ("root", "ca")):
                make_certificate(cls.home, name, issuer)
            make_certificate(cls.home, "forged", "other-ca", "/CN=ann")
            make_certificate(cls.home, "service", "ca", "/O=example", "URI:spiffe://example.org/etl")
        return [*super().skepd_command(), "--tls.cert-file", cls.home / "server.crt", "--tls.key-file",
                cls.home / "server.key", "--tls.client-ca-file", cls.home / "ca.crt", "--tls.client-auth", cls.client_auth,
                "--auth.writers", "ann", "--auth.readers", "spiffe://example.org/etl", "--compactor.workers", "0",
                "--monitor.listen", "127.0.0.1:0"]

    def remote(self, *options, ca="ca"):
        return "--endpoint", self.tcp(), "--tls-ca", f"{ca}.crt", *options


class OptionalCertificates(Tls):
    def test_a_writer_works_a_reader_reads_and_a_remote_worker_compacts(self):
        ann, reader = self.remote(*certificate("ann")), self.remote("--token-file", "reader.token")
        self.ctl(*ann, "sql", "CREATE DATABASE s; CREATE TABLE s.t (k int); INSERT INTO s.t VALUES (1), (2); "
                              "UPDATE s.t SET k = 3 WHERE k = 2; ANALYZE TABLE s.t COMPUTE STATISTICS")
        self.ctl(*ann, "ingest", "s.t", stdin='{"k": 5}\n')
        environment = {**self.env, "SKEP_TLS_CA": "ca.crt", "SKEP_TOKEN_FILE": "worker.token"}
        with self.start_remote_worker(server=self.tcp(), env=environment, cwd=self.home):
            wait_for(lambda: "1 active" in self.ctl("status"), "the worker")
            self.ctl(*ann, "compact", "s.t", "--type", "major", "--wait")
        self.assertEqual(self.ctl(*reader, "sql", "SELECT sum(k) FROM s.t", "-o", "csv", "--no-headers"), "9\n")
        for command in (("read", "s.t"), ("show", "snapshot", "s.t"), ("show", "deltas", "s.t"), ("describe", "s.t")):
            self.assertTrue(self.ctl(*reader, *command))
        self.refused(5, "user reader (role: reader) may not", *reader, "sql", "DELETE FROM s.t")
        self.refused(5, "needs the operator role", *ann, "drop", "table", "s.t", "--yes")
        self.assertEqual(json.loads(self.ctl("show", "transactions", "--json")).get("transactions", []), [])

    def test_a_certificate_gives_only_the_roles_of_its_name(self):
        self.ctl(*self.remote(*certificate("service")), "status")
        self.refused(5, "user spiffe://example.org/etl (role: reader)", *self.remote(*certificate("service")), "backup")
        self.refused(5, "user root (role: none)", *self.remote(*certificate("root")), "status")
        self.refused(5, "no credentials were presented", *self.remote(), "status")
        self.refused(5, "no credentials were presented", *self.remote(), "watch", "events")
        self.assertIn(self.try_ctl(*self.remote(*certificate("forged")), "status").returncode, (5, 6))

    def test_the_client_verifies_the_server(self):
        token = ("--token-file", "operator.token", "status")
        self.refused(6, "check --tls-ca", *self.remote(ca="other-ca"), *token)
        self.refused(6, "uses TLS, so set SKEP_TLS_CA", "--endpoint", self.tcp(), *token)
        run([SKEPCTL, "--endpoint", self.tcp(), *token], cwd=self.home, env={**os.environ, "SKEP_TLS_CA": "ca.crt"}).check_returncode()
        wrong_name = self.tcp().replace("127.0.0.1", "localhost")
        self.refused(6, "host name in its certificate", "--endpoint", wrong_name, "--tls-ca", "ca.crt", *token)

    def test_unusable_client_files_are_named(self):
        (self.home / "two.token").write_text("two words\n")
        for message, options in (
            ("missing.crt: No such file", self.remote(ca="missing")),
            ("ann.key: no PEM certificate", ("--endpoint", self.tcp(), "--tls-ca", "ann.key")),
            ("root.key: this key does not belong", self.remote("--tls-cert", "ann.crt", "--tls-key", "root.key")),
            ("needs both", self.remote("--tls-cert", "ann.crt")),
            ("token file missing: No such file", ("--token-file", "missing")),
            ("must hold only the token", ("--token-file", "two.token")),
            ("refusing to send a token", ("--endpoint", f"0.0.0.0:{self.tcp().split(':')[1]}", "--token-file", "reader.token")),
        ):
            with self.subTest(message):
                self.fails(message, *options, "status")

    def test_metrics_have_the_expiry_and_refusals(self):
        self.try_ctl(*self.remote(), "show", "databases")
        self.write_config("mistake = 1")
        self.reload()
        url = re.findall(r"monitor.ready url=(\S+)", (self.home / "log").read_text())[0]
        token = {"Authorization": "Bearer " + (self.home / "reader.token").read_text().strip()}
        request = urllib.request.Request(f"{url}/metrics", headers=token)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as reply:
            lines = reply.read().decode().splitlines()
        metrics = {name: float(value) for name, value in (line.rsplit(" ", 1) for line in lines if line[0] != "#")}
        self.assertEqual(metrics["skep_config_reload_failed"], 1)
        left = metrics["skep_tls_certificate_expiry_timestamp_seconds"] - (self.home / "server.crt").stat().st_mtime
        self.assertAlmostEqual(left, 2 * 86400, delta=60)
        self.assertEqual(metrics['skep_rpc_calls_total{method="ListDatabases",code="UNAUTHENTICATED"}'], 1)
        self.assertGreaterEqual(metrics['skep_rpc_duration_seconds_bucket{method="ListDatabases",le="+Inf"}'], 1)

    def test_doctor_reports_the_expiry_and_a_rejected_reload(self):
        self.write_config("mistake = 1")
        self.reload()
        report = self.try_ctl("doctor").stdout
        self.assertIn("the last reload was rejected", report)
        self.assertIn("the server's certificate expires in 47h", report)


class RequiredCertificates(Tls):
    client_auth = "require"

    def test_a_token_is_not_enough_and_certificates_rotate_without_a_reload(self):
        for options in (("--token-file", "operator.token"), certificate("forged")):
            self.refused(6, "requires --tls-cert", *self.remote(*options), "status")
        self.ctl(*self.remote(*certificate("ann")), "status")
        shutil.copy(self.home / "ca.crt", self.home / "old-ca.crt")
        make_certificate(self.home, "server", "other-ca")
        shutil.copy(self.home / "other-ca.crt", self.home / "ca.crt")
        wait_for(lambda: self.try_ctl(*self.remote(*certificate("forged")), "status").returncode == 0, "the new files")
        self.refused(6, "UNAVAILABLE", *self.remote(*certificate("ann")), "status")
        shutil.copy(self.home / "ann.crt", self.home / "server.crt")
        wait_for(lambda: "does not match its key" in self.try_ctl("doctor").stdout, "the mismatch")
        self.assertIn("tls.files_invalid", (self.home / "log").read_text())

    def test_a_key_that_is_being_copied_does_not_stop_the_daemon(self):
        (self.home / "server.key").write_text("")
        wait_for(lambda: "tls.files_invalid" in (self.home / "log").read_text(), "the daemon's check")
        time.sleep(2)  # gRPC reads the files on its own
        self.ctl(*self.remote(*certificate("ann")), "status")


class UnixUsers(SecurityTest):
    @contextlib.contextmanager
    def connection_of(self, user):
        """An endpoint that relays one connection to the daemon as `user`, who may not be able to run our programs."""
        path = self.home / f"relay{next(self.names)}"
        with socket.socket(socket.AF_UNIX) as listener, socket.socket(socket.AF_UNIX) as server:
            os.seteuid(pwd.getpwnam(user).pw_uid)
            try:
                server.connect(str(self.home / "socket"))
            finally:
                os.seteuid(0)
            listener.bind(str(path))
            listener.listen()

            def relay():
                with listener.accept()[0] as client, contextlib.suppress(ConnectionError):
                    while data := (source := select.select([client, server], [], [])[0][0]).recv(1 << 16):
                        (server if source is client else client).sendall(data)

            thread = threading.Thread(target=relay, daemon=True)
            thread.start()
            yield "--endpoint", f"unix:{path}"
            thread.join()

    def test_roles_go_by_user_and_group(self):
        if os.geteuid() != 0:
            skip("not root")
        self.home.chmod(0o711)
        group = grp.getgrgid(pwd.getpwnam("nobody").pw_gid).gr_name
        self.write_config(f'writers = ["daemon"]\nreaders = ["@{group}"]')
        self.assertEqual(self.reload()["target"], "auth.readers,auth.writers")
        for _ in range(2):  # the daemon reuses descriptors
            for user, role in (("daemon", "writer"), ("nobody", "reader"), ("bin", "none")):
                with self.connection_of(user) as endpoint:
                    self.refused(5, f"user {user} (role: {role}) may not call CreateBackup", *endpoint, "backup")
                self.ctl("status")
        self.write_config('operators = ["*"]')
        self.reload()
        with self.connection_of("bin") as endpoint:
            self.ctl(*endpoint, "backup")


class Configuration(SecurityTest):
    def check(self, *options):
        return run([SKEPD, "--check-config", "--store.path", self.home / "store/other.db", *options])

    def test_settings_that_would_protect_nothing_are_errors(self):
        for message, options in (
            ("auth.enabled", ("--auth.operators", "ann")),
            ("tls.key_file", ("--tls.cert-file", self.home / "tokens")),
            ("tls.cert_file", ("--tls.client-ca-file", self.home / "tokens")),
            ("no PEM certificate", ("--tls.cert-file", self.home / "tokens", "--tls.key-file", self.home / "tokens")),
            ("not sent unencrypted", ("--auth.enabled", "true", "--server.listen", "0.0.0.0:7083")),
            ("not sent unencrypted", ("--auth.enabled", "true", "--server.listen", "127.example.com:7083")),
            ("auth.token_file", ("--auth.enabled", "true", "--auth.token-file", self.home / "missing")),
            ("audit.target", ("--audit.target", self.home / "missing/audit")),
        ):
            with self.subTest(options):
                done = self.check(*options)
                self.assertIn(done.returncode, (64, 78))
                self.assertIn(message, done.stderr)

    def test_a_bad_token_file_is_located_and_changes_nothing(self):
        path = self.home / "tokens"
        good = path.read_text()
        self.addCleanup(path.write_text, good)
        secret = (self.home / "reader.token").read_text().strip()
        for line, message in ((f"x reader {secret}", "SHA-256"), (f"x admin {'0' * 64}", "the role must be"),
                              (f"x reader {'0' * 64} tomorrow", "the expiry must be"), (secret, "expected USER ROLE"),
                              (good.splitlines()[0], "listed twice")):
            path.write_text(f"{good}{line}\n")
            event = self.reload()
            self.assertRegex(event["message"], f"{path}:5: .*{message}")
            self.ctl("--token-file", "reader.token", "status")
        self.assertNotIn(secret, (self.home / "log").read_text())

    def test_files_as_editors_save_them(self):
        path = self.home / "tokens"
        good = path.read_text()
        self.addCleanup(path.write_text, good)
        token = self.file("\ufeff" + (self.home / "reader.token").read_text().strip() + " \r\n")
        for newline in ("\r\n", "\r"):
            path.write_bytes(("\ufeff# comment\n\n" + good.upper().replace(" ", "\t ").strip()).replace("\n", newline).encode())
            added = self.new_token("added", "reader")
            self.assertEqual(self.reload()["outcome"], "OK")
            for file in (token, added):
                self.ctl("--token-file", file, "status")
        for encoding in ("UTF-16", "UTF-16LE", "UTF-16BE"):
            path.write_text(good, encoding)
            self.assertEqual(self.reload()["outcome"], "OK")
            (saved := self.home / encoding).write_text((self.home / "reader.token").read_text(), encoding)
            self.ctl("--token-file", saved, "status")
            self.fails("UTF-16", "token", "create", "another", "--role", "reader", "--file", path)

    def test_token_create_refuses_what_the_file_cannot_hold(self):
        self.fails("without spaces", "token", "create", "a b", "--role", "reader", "--file", "t")
        self.fails("use --file", "token", "create", "a", "--role", "reader", "--file", "missing/t")
        self.assertFalse((self.home / "t").exists())
        before = (self.home / "reader.token").read_text()
        self.fails("not a server's token file", "token", "create", "a", "--role", "reader", "--file", "reader.token")
        self.assertEqual((self.home / "reader.token").read_text(), before)

    def test_an_unknown_group_is_warned_of(self):
        done = self.check("--auth.enabled", "true", "--auth.writers", "@root,@no-such-group")
        self.assertEqual((done.returncode, re.findall(r"unknown_group group=(\S+)", done.stderr)), (0, ["no-such-group"]))
