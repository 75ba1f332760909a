"""Beeline prints generated tables from HiveServer2, and `ingest` loads the same rows back."""

import os
import random
import subprocess

from tests.support.hive.hiveserver import hiveserver
from tests.support.hive.thrift_client import EndpointTest
from tests.support.launcher import run
from tests.support.paths import SERVER_CACHE, SERVERS
from tests.support.tables.random_values import INSTANT, Generator, Type

SEEDS = range(40 if os.environ.get("SKEP_TEST_ALL_SEEDS") == "1" else 8)
# Beeline's options, and those that the manual gives for them.
FORMS = {
    "tsv2": ([], ["--no-quoting"]),
    "csv2": (["-Ddisable.quoting.for.sv=false"], []),
}


class PrintableValues(Generator):
    """Leaves out what Hive's text cannot hold: bytes that are no text, the string NULL, and a tab or line break in a field."""

    def scalar(self, of):
        if of.kind == "binary":
            return self.dice.choice(["base64:QUI=", "base64:w6k=", "base64:Nw=="])
        value = super().scalar(of)
        # Hive 4.0 itself shifts such times when it reads them.
        if of.kind in ("date", "timestamp", INSTANT) and value < "1970":
            return self.scalar(of)
        return value

    def field(self, of):
        value = self.value(of)
        return self.field(of) if isinstance(value, str) and (value.strip() == "NULL" or set(value) & set("\t\r\n")) else value


class BeelineOutput(EndpointTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        subprocess.run([SERVERS, "fetch", "beeline"], check=True)
        cls.server = cls.enterClassContext(hiveserver("hiveserver", cls.port(), cls.home / "warehouse"))

    def beeline(self, form, query):
        jars = SERVER_CACHE / "beeline"
        path = ":".join(map(str, [*jars.glob("hive-beeline*.jar"), *jars.glob("super-csv*.jar"), self.server["SKEP_TEST_HIVESERVER_CLASSPATH"]]))
        done = run([self.server["SKEP_TEST_HIVESERVER_JAVA"], "-XX:TieredStopAtLevel=1", f"-Duser.home={self.home}", "-Dfile.encoding=UTF-8",
                    "-Djline.terminal=jline.UnsupportedTerminal", *FORMS[form][0], "-cp", path, "org.apache.hive.beeline.BeeLine",
                    "-u", self.server["SKEP_TEST_HIVESERVER"], "--silent=true", f"--outputformat={form}", "-e", query], input="")
        self.assertEqual(done.returncode, 0, done.stderr)
        return self.file(done.stdout)

    def test_generated_tables(self):
        for seed in SEEDS:
            draw = PrintableValues(random.Random(seed), "acid", without=[INSTANT, "spaces"])
            types = {f"c{i}": draw.type(i % 3) for i in range(9)} | {"k": Type("int")}
            columns = ", ".join(f"{name} {kind}" for name, kind in types.items())
            source = self.create(columns)
            self.insert(source, [{name: draw.field(kind) for name, kind in types.items()} | {"k": k} for k in range(12)])
            # Hive cannot read an instant from ORC, but prints one. The last name is an alias, or else _c10.
            query = (f"SELECT t.*, CAST(TIMESTAMP '2024-02-29 01:02:03.5' AS {INSTANT}) {'z' * (seed % 2)} FROM {source} t")
            expected = [row | {"z": "2024-02-29 01:02:03.5"} for row in self.read(source)]
            for form, (_, options) in FORMS.items():
                with self.subTest(form, seed=seed, columns=columns):
                    copy = self.create(f"{columns}, z {INSTANT}")
                    self.ctl("ingest", copy, self.beeline(form, query), "--null", "NULL", "--escapes", "none", "--keep-blank-rows",
                             "--binary", "text", *options)
                    self.assertEqual(self.read(copy), expected)
