"""The portable packages, in roots that have no other library than glibc. portable.sh runs this."""

import json
import os
import re
import shlex
import shutil
import ssl
import subprocess
import tempfile
import unittest
from pathlib import Path

from bare_root import CA_FILE, SOURCE, USER, BareRoot, succeed
from confluent_kafka import Producer

from tests.support.daemon.certificates import make_certificate
from tests.support.failover.postgres_server import Postgres
from tests.support.launcher import Skepd, run
from tests.support.ports import free_port
from tests.support.storage.mock_s3 import MockS3
from tests.support.storage.warehouses import real_server, s3_warehouse, warehouse_on_mock_s3
from tests.support.transcript import matches, steps_of

PACKAGES = Path(os.environ["SKEP_PACKAGES"])
README = list(steps_of(SOURCE / "README.md"))
FILL = "CREATE TABLE t (k int); INSERT INTO t VALUES (1), (2); UPDATE t SET k = 40 WHERE k = 1; ALTER TABLE t COMPACT 'major' AND WAIT"


class RootTest(unittest.TestCase):
    def setUp(self):
        self.root = BareRoot(self.enterContext(tempfile.TemporaryDirectory()))
        self.options = {}

    def start(self, *arguments):
        log = Path(self.enterContext(tempfile.NamedTemporaryFile()).name)
        daemon = self.enterContext(Skepd(self.root.command("skepd", *arguments, **self.options), log))
        daemon.await_ready(lambda: "daemon.ready" in log.read_text())
        return daemon

    def ctl(self, *arguments):
        return self.root.run("skepctl", *arguments, **self.options)

    def fails(self, message, *arguments):
        done = run(self.root.command("skepctl", *arguments, **self.options))
        self.assertNotEqual(done.returncode, 0)
        self.assertRegex(done.stderr, message)

    def assert_filled(self, *arguments):
        self.assertEqual(self.ctl(*arguments, "sql", "-o", "hive", "SELECT sum(k) FROM t"), "42\n")

    def follow_the_readme(self, path):
        for step in (step for step in README if not step.mark):
            printed = self.root.run("/bin/sh", "-c", f"exec 2>&1; {step.command}", PATH=path)
            self.assertTrue(matches(step.output, printed), f"{step.place} printed:\n{printed}")


class Tarball(RootTest):
    def setUp(self):
        super().setUp()
        [self.archive] = PACKAGES.glob("*.tar.gz")
        for name in "any where", "warehouse":
            (self.root.home / name).mkdir()
        succeed("tar", "-C", self.root.home / "any where", "--strip-components=1", "-xf", self.archive)
        make_certificate(self.root.home, "ca")
        make_certificate(self.root.home, "server", "ca")
        self.root.give_home()
        self.options = {"PATH": "/home/ann/any where/bin:/home/ann/any where/sbin", "SKEP_ENDPOINT": "unix:/tmp/socket",
                        "SKEP_SERVER_LISTEN": "unix:/tmp/socket", "SKEP_STORE_PATH": "/home/ann/skep.db",
                        "SKEP_WAREHOUSE_ROOTS": "/home/ann/warehouse"}

    def test_the_worked_example(self):
        self.assertLessEqual(self.archive.stat().st_size, 100_000_000)
        self.assertEqual(run(["grep", "-rlF", SOURCE / "build/deps/conda", self.root.home]).stdout, "")
        self.start()
        shutil.copy(SOURCE / "client/examples/orders.sql", self.root.home)
        self.ctl("sql", "-f", "orders.sql")
        self.assertIn("0 problems", self.ctl("check", "warehouse/sales.db/orders"))
        query = "SELECT current_user(), from_utc_timestamp(TIMESTAMP '2024-07-01 00:00:00', 'Europe/Berlin')"
        self.assertEqual(self.ctl("sql", "-o", "hive", query), "ann\t2024-07-01 02:00:00\n")

    def test_the_examples_of_the_readme(self):
        self.follow_the_readme("/home/ann/any where/bin")

    def test_parquet_is_loaded_at_its_first_use(self):
        self.start()
        self.assertNotIn("parquet", succeed("ldd", self.root.home / "any where/bin/skepctl"))
        self.ctl("sql", "CREATE TABLE t (k int) STORED AS PARQUET; INSERT INTO t VALUES (42)")
        self.assert_filled()

    def test_the_shell_knows_the_terminal_and_loses_no_character(self):
        def typed(options):
            command = shlex.join(map(str, self.root.command("skepctl", "sql", *options, TERM="xterm-256color", **self.options)))
            return run(["timeout", "--signal=KILL", "10", "script", "-qc", command, os.devnull], input="SELECT upper('é');\nquit;\n").stdout

        self.start()
        self.assertIn("É", shown := typed([]))
        self.assertNotIn("dumb", shown)
        shutil.rmtree(self.root.path / "usr/lib/locale")
        self.assertRegex(typed([]), "(?s)needs a UTF-8 locale.*É")
        (self.root.home / "a.sql").write_text("SELECT upper('é')")
        self.assertIn("É", typed(["-f", "a.sql"]))

    def test_tls(self):
        address = f"127.0.0.1:{free_port()}"
        self.start("--server.listen", address, "--auth.trusted", "127.0.0.1",
                   "--tls.cert-file", "/home/ann/server.crt", "--tls.key-file", "/home/ann/server.key")
        self.ctl("-e", address, "--tls-ca", "ca.crt", "sql", FILL)
        self.assert_filled("-e", address, "--tls-ca", "ca.crt")
        self.fails("TLS|certificate", "-e", address, "--tls-ca", f"/{CA_FILE}", "--timeout", "2s", "status")

    def test_a_store_in_postgres(self):
        postgres = Postgres()
        self.addCleanup(postgres.close)
        del self.options["SKEP_STORE_PATH"]
        with self.start("--store.url", postgres.url()):
            self.ctl("sql", FILL)
        self.start("--store.url", postgres.url())
        self.assert_filled()

    def test_kafka(self):
        producer = Producer({"test.mock.num.brokers": 1, "log_level": 0, "compression.type": "zstd"})
        [broker] = producer.list_topics(timeout=30).brokers.values()
        for _ in range(42):
            producer.produce("t", '{"k": 1}')
        self.assertEqual(producer.flush(60), 0)
        self.start()
        self.ctl("sql", "CREATE TABLE t (k int)")
        self.ctl("ingest", "default.t", "--kafka", f"{broker.host}:{broker.port}", "--topic", "t", "--until-end")
        self.assert_filled()

    def test_the_licences_are_whole(self):
        for name, text in {"pcre2": "Philip Hazel", "librdkafka": "cJSON", "libgrpc": "WIDE Project", "libstdcxx": "TERMS AND CONDITIONS"}.items():
            succeed("grep", "-rq", text, self.root.home / "any where/share/licenses/skep" / name)

    def use_s3(self, warehouse):
        self.options |= {name: value for name, value in warehouse.env.items() if name.startswith("AWS_")}
        self.start("--warehouse.roots", warehouse.root)
        self.ctl("sql", FILL)
        self.assert_filled()

    def test_minio(self):
        self.use_s3(self.enterContext(s3_warehouse(real=True)))

    def test_s3_trusts_the_certificates_of_the_host(self):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.root.home / "server.crt", self.root.home / "server.key")
        trusted = self.root.path / CA_FILE
        others = trusted.read_bytes()
        shutil.copy(self.root.home / "ca.crt", trusted)
        self.use_s3(warehouse_on_mock_s3(self.enterContext(MockS3(context))))
        trusted.write_bytes(others)
        self.fails("certificate", "read", "default.t")

    def test_kerberos_with_the_settings_of_the_host(self):
        kdc = self.enterContext(real_server("kdc"))
        shutil.copy(kdc["KRB5_CONFIG"], self.root.path / "etc/krb5.conf")
        shutil.copy(Path(kdc["SKEP_TEST_KEYTABS"], "skep.keytab"), self.root.home)
        self.root.give_home()
        hive = self.enterContext(real_server("metastore", SKEP_METASTORE_WITH="kerberos", **kdc))
        self.start()
        command = ["import", "--dry-run", "--metastore", hive["SKEP_TEST_METASTORE"], "--metastore-principal", "hive/localhost@SKEP.TEST"]
        self.fails("Kerberos", *command)
        self.fails("the metastore has no tables", *command, "--keytab", "skep.keytab")


class Rpm(RootTest):
    def add_programs_of_this_machine(self, *programs):
        """Each runs with this machine's libraries, which nothing else sees."""
        private = self.root.path / "host"
        private.mkdir()
        for program in map(shutil.which, programs):
            for file in [program, *re.findall(r"/\S+", succeed("ldd", program))]:
                shutil.copy(file, private)
            script = self.root.path / "bin" / Path(program).name
            script.write_text(f'#!/bin/sh\nexec /host/ld-linux-x86-64.so.2 --library-path /host /host/{script.name} "$@"\n')
            script.chmod(0o755)

    def rpm(self, *arguments):
        # The root's own files are not from packages, so the dependencies cannot be checked.
        succeed(SOURCE / "build/deps/packaging/bin/rpm", "--root", self.root.path, "--dbpath", "/var/lib/rpm", "--nodeps", *arguments)

    def test_the_store_outlives_the_package(self):
        self.add_programs_of_this_machine("getent", "groupadd", "useradd", "install")
        first, second = sorted(PACKAGES.glob("*.rpm"))
        self.rpm("--install", first)
        self.options = {"user": "skep", "SKEP_ENDPOINT": "unix:/tmp/socket"}
        config = self.root.path / "etc/skep/skepd.toml"
        config.write_text('server.listen = ["unix:/tmp/socket"]\n')
        with self.start():
            self.ctl("sql", FILL)
            self.rpm("--upgrade", second)
            self.assert_filled()
        with self.start():
            self.assert_filled()
        self.rpm("--erase", "skep")
        self.assertEqual(list(self.root.path.glob("usr/**/*skep*")), [])
        self.rpm("--install", second)
        Path(f"{config}.rpmsave").replace(config)
        self.start()
        self.assert_filled()


BESIDE = """
import {imports}
rows = pyarrow.table({{"k": [1, 2], "s": ["a", "b"]}})
pyarrow.parquet.write_table(rows, "rows.parquet")
session = skep.open_warehouse("lake")
session.create_table("d.t_{form}", rows.schema, format="{form}")
with session.transaction() as txn:
    txn.insert("d.t_{form}", pyarrow.table(duckdb.sql("FROM 'rows.parquet'")))
for query, error in (session.sql, skep.Error), (duckdb.sql, duckdb.Error):
    try:
        query("SELECT missing")
    except error:
        print("refused")
found = session.sql("SELECT * FROM d.t_{form} ORDER BY k").to_arrow()
print(duckdb.sql("FROM found").fetchall())
"""


class Wheel(RootTest):
    def check(self, python, pyarrow):
        self.root.install("/opt/python", f"python={python}", "pip")
        # What manylinux expects of the host, in the versions of RHEL 8.
        self.root.install("/opt/gcc", "libstdcxx-ng=8", "libgcc-ng=8")
        for name in "libstdc++.so.6", "libgcc_s.so.1":
            shutil.copy(self.root.path / "opt/gcc/lib" / name, self.root.path / "lib64")
            (self.root.path / "opt/python/lib" / name).unlink(missing_ok=True)
        for wheel in PACKAGES.glob("*.whl"):
            shutil.copy(wheel, self.root.home)
        self.root.run("/opt/python/bin/python", "-m", "venv", "venv")
        self.root.run("venv/bin/pip", "install", "--cert", f"/{CA_FILE}", pyarrow, "duckdb", "pandas")
        self.root.run("venv/bin/pip", "install", "--no-index", "--find-links", ".", "skep-acid")
        print(python, {one["name"]: one["version"] for one in json.loads(self.root.run("venv/bin/pip", "list", "--format", "json"))})
        self.follow_the_readme("/home/ann/venv/bin")
        [program] = (step.command for step in README if "import skep" in step.command)
        self.assertEqual(self.root.run("venv/bin/python", "-c", program + "\nprint(sorted(items['name']))"), "['NUT', 'bolt']\n")
        example, *_ = re.findall(r"(?s)```python\n(.*?)```", (SOURCE / "docs/python.md").read_text())
        self.root.run("venv/bin/python", "-c", example)
        for form, imports in {"orc": "skep, duckdb, pyarrow.parquet", "parquet": "pyarrow.parquet, duckdb, skep",
                              "avro": "ctypes; ctypes.CDLL('libstdc++.so.6', ctypes.RTLD_GLOBAL); import duckdb, skep, pyarrow.parquet"}.items():
            self.assertEqual(self.root.run("venv/bin/python", "-c", BESIDE.format(imports=imports, form=form)),
                             "refused\nrefused\n[(1, 'a'), (2, 'b')]\n")
        self.assertIn("0 problems", self.root.run("venv/bin/skepctl", "check", "lake/warehouse/d.db/t_orc"))
        self.assertIn("skepd", self.root.run("venv/bin/skepd", "--version"))
        succeed("flock", "--timeout", "60", self.root.home / "lake/skep-store/daemon.lock", "true")

    def test_the_oldest_python_and_pyarrow(self):
        self.check("3.11", "pyarrow==18.0.0")

    def test_the_newest(self):
        self.check("3.14", "pyarrow")


class WithoutDebian(RootTest):
    def prepare(self):
        """Adds the commands that every Linux has, this machine's micromamba, and the last commit."""
        packages = ["bash", "bzip2", "coreutils", "curl", "gawk", "grep", "gzip", "sed", "tar"]
        self.root.install("/opt/base", *packages)
        (self.root.path / "bin/sh").unlink()
        for package in packages:
            record = json.loads(next(self.root.path.glob(f"opt/base/conda-meta/{package}-[0-9]*.json")).read_text())
            for file in (file for file in record["files"] if file.startswith("bin/") and file != "bin/sh"):
                (self.root.path / file).symlink_to(f"/opt/base/{file}")
        (self.root.path / "bin/sh").symlink_to("bash")
        shutil.copy(self.root.path / "opt/base/lib/libgcc_s.so.1", self.root.path / "lib64")
        (self.root.path / "opt/base/ssl/cacert.pem").unlink()
        (self.root.path / "opt/base/ssl/cacert.pem").symlink_to(f"/{CA_FILE}")
        shutil.copy(shutil.which("micromamba"), self.root.path / "bin")
        succeed("git", "clone", "--no-hardlinks", SOURCE, self.root.home / "skep")
        self.root.give_home()

    def test_the_two_commands_of_the_readme(self):
        self.prepare()
        for script in "deploy/quickstart.sh", "tests/run.sh":
            subprocess.run(self.root.command(f"skep/{script}"), stdin=subprocess.DEVNULL, check=True)
            left = succeed("find", self.root.path, "-name", "skep", "-prune", "-o", "-name", "tmp", "-prune", "-o", "-uid", USER, "-print")
            self.assertEqual(left.split(), [str(self.root.home)])
