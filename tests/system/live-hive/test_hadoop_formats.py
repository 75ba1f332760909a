"""SequenceFile and RCFile tables that are imported or followed from a metastore."""

from hive_types import ttypes as hive

from tests.support.hive.metastore_harness import IO, MetastoreTest
from tests.support.tables.hadoop_files import rc_file, sequence_file, vint

SERDE = "org.apache.hadoop.hive.serde2."
BINARY = {"inputFormat": IO + "RCFileInputFormat", "serdeInfo": hive.SerDeInfo("t", SERDE + "columnar.LazyBinaryColumnarSerDe", {})}
TEXT = BINARY | {"serdeInfo": hive.SerDeInfo("t", SERDE + "columnar.ColumnarSerDe", {})}
SEQUENCE = {"inputFormat": "org.apache.hadoop.mapred.SequenceFileInputFormat",
            "serdeInfo": hive.SerDeInfo("t", SERDE + "lazy.LazySimpleSerDe", {"field.delim": "|"})}
FORMER_TYPES = BINARY | {"cols": [hive.FieldSchema("k", "smallint"), hive.FieldSchema("s", "int")]}


class HadoopFormats(MetastoreTest):
    def test_each_partition_is_read_with_its_own_format_and_types(self):
        root = self.define("t", partitioned=True, kind="EXTERNAL_TABLE", properties={"EXTERNAL": "TRUE"}, **BINARY)
        table = self.hms.get_table_req(hive.GetTableRequest(self.db, "t")).table
        partitions = {"a": (BINARY, rc_file([[vint(300), b"70"]])), "b": (TEXT, rc_file([[b"300", b"70"]])),
                      "c": (SEQUENCE, sequence_file([b"300|70"])), "d": (FORMER_TYPES, rc_file([[(300).to_bytes(2, "big"), vint(70)]]))}
        for value, (storage, data) in partitions.items():
            (directory := root / f"p={value}").mkdir()
            (directory / "000000_0").write_bytes(data)
            descriptor = hive.StorageDescriptor(**vars(table.sd) | storage | {"location": f"file:{directory}"})
            self.hms.add_partition(hive.Partition([value], self.db, "t", sd=descriptor, parameters={}))
        for command in ("replicate", f"{self.db}.*"), ("import", "--only", self.db):
            self.ctl(*command, "--metastore", self.proxy.uri)
            self.assert_rows(f"{self.db}.t", [{"k": 300, "s": "70", "p": value} for value in partitions])
            self.ctl("sql", f"DROP DATABASE {self.db} CASCADE")
