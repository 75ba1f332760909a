"""SequenceFile and RCFile that Hive writes with Skep as its metastore. Hive3 needs tests/support/interop/isolated.sh."""

import itertools
from collections import Counter
from random import Random

from tests.support.hive.hive_client import Jdbc, Session
from tests.support.hive.hiveserver import hiveserver
from tests.support.hive.metastore_servers import running
from tests.support.hive.thrift_client import EndpointTest
from tests.support.tables.hadoop_files import TEXT_RCFILE
from tests.support.tables.random_tables import seeds
from tests.support.tables.random_values import INSTANT, PRIMITIVES, Generator

HADOOP = "org.apache.hadoop.io.compress."
TIMES = "'skep.rcfile.timezone'='UTC', 'skep.rcfile.proleptic.gregorian'='true'"
INSERT_ONLY = "'transactional'='true', 'transactional_properties'='insert_only'"
# Without escapes, Hive fails on its own rows if a string has a separator.
SEQUENCEFILE = r"ROW FORMAT DELIMITED FIELDS TERMINATED BY '|' ESCAPED BY '\\' STORED AS SEQUENCEFILE"
ROWS = 150


class Hive4(EndpointTest):
    # Hadoop's own classes for LZ4, LZO and zstd need libraries that Hive lacks.
    codecs: tuple = (*(HADOOP + name for name in ("DefaultCodec", "GzipCodec", "BZip2Codec", "SnappyCodec")),
                     "io.airlift.compress.lz4.Lz4Codec", "io.airlift.compress.lzo.LzoCodec")
    without: tuple = ()
    hive: Session | Jdbc

    @classmethod
    def connect_hive(cls):
        return Session(cls.enterClassContext(running("hive", env={
            "SKEP_HIVE_METASTORE": f"thrift://127.0.0.1:{cls.port()}", "SKEP_HIVE_WAREHOUSE": str(cls.home / "warehouse")})))

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.hive = cls.enterClassContext(cls.connect_hive())
        cls.hive.sql("CREATE DATABASE d")

    def insert_with(self, statement, codec, unit):
        settings = {"hive.exec.compress.output": str(codec is not None).lower(), "mapreduce.output.fileoutputformat.compress.type": unit,
                    "mapreduce.output.fileoutputformat.compress.codec": codec or self.codecs[0],
                    "hive.io.rcfile.record.buffer.size": 20_000, "io.seqfile.compress.blocksize": 20_000, "hive.stats.autogather": "false"}
        for name, value in settings.items():
            self.hive.sql(f"SET {name}={value}")
        self.hive.sql(statement)

    def generated_table(self, seed):
        """Returns the name and columns of an ORC table that has every type."""
        generator = Generator(Random(seed), "acid", [INSTANT, "spaces", "capitals", "early microseconds", *self.without])
        types = [*(generator.primitive(kind) for kind in PRIMITIVES if kind != INSTANT),
                 *(generator.nested(kind, 3) for kind in ("array", "map", "struct", "uniontype") * 2 if kind not in self.without)]
        columns = ", ".join(["k int", *(f"c{index} {of}" for index, of in enumerate(types))])
        table = self.create(columns)
        # Hive refuses to write an empty binary cell.
        self.insert(table, [{"k": k} | {f"c{index}": value for index, of in enumerate(types) if (value := generator.value(of)) != "base64:"}
                            for k in range(ROWS)])
        return table, columns

    def test_generated_rows_read_as_in_hive(self):
        for seed in seeds(2, 8):
            source, columns = self.generated_table(seed)
            for index, stored in enumerate((SEQUENCEFILE, TEXT_RCFILE, "STORED AS RCFILE")):
                with self.subTest(stored, seed=seed):
                    table, as_in_hive = self.new_name(), self.create(columns + ", codec string")
                    definition = f"TABLE {table} ({columns}) PARTITIONED BY (codec string) {stored} TBLPROPERTIES ({TIMES}"
                    self.hive.sql(f"CREATE EXTERNAL {definition})" if (seed + index) % 2 else f"CREATE {definition}, {INSERT_ONLY})")
                    # Hive reads no rows from an RCFile that it has compressed with bzip2.
                    codecs = [None, *(codec for codec in self.codecs[seed % 2::2] if stored == SEQUENCEFILE or "BZip2" not in codec)]
                    units = itertools.cycle(("RECORD", "BLOCK") if seed % 4 in (0, 3) else ("BLOCK", "RECORD"))
                    for codec in codecs:
                        self.insert_with(f"INSERT INTO {table} PARTITION (codec = '{codec}') SELECT * FROM {source}", codec, next(units))
                    self.insert_with(f"INSERT INTO {as_in_hive} SELECT * FROM {table}", None, "RECORD")
                    ours, theirs = (sorted(self.read(name), key=lambda row: (row["codec"], row["k"])) for name in (table, as_in_hive))
                    self.assertEqual([Counter(row["codec"] for row in rows) for rows in (ours, theirs)], [dict.fromkeys(map(str, codecs), ROWS)] * 2)
                    wrong = [(name, a[name], b[name]) for a, b in zip(ours, theirs, strict=True) for name in a if a[name] != b[name]]
                    self.assertFalse(wrong[:5], f"the column, Skep's value and Hive's, of {columns}")

    def test_partitions_keep_their_formats_and_types(self):
        table = self.new_name()
        self.hive.sql(f"CREATE EXTERNAL TABLE {table} (k smallint, n int) PARTITIONED BY (p int) STORED AS RCFILE")
        for p, change in enumerate(("CHANGE k k int", "CHANGE n n string", "SET FILEFORMAT SEQUENCEFILE", "ADD COLUMNS (added int)")):
            self.insert_with(f"INSERT INTO {table} PARTITION (p = {p}) VALUES (300, 70)", None, "RECORD")
            self.hive.sql(f"ALTER TABLE {table} {change}")
        self.assertCountEqual([list(row.values()) for row in self.read(table)], rows := self.hive.sql(f"SELECT * FROM {table}"))
        self.assertEqual(len(rows), 4)


class Hive3(Hive4):
    codecs = HADOOP + "DefaultCodec", HADOOP + "BZip2Codec"  # the others need Hadoop's native library
    without = ("uniontype",)  # it fails to copy a union from these formats

    @classmethod
    def connect_hive(cls):
        return Jdbc(cls.enterClassContext(hiveserver("hiveserver3", cls.port(), cls.home / "warehouse")))
