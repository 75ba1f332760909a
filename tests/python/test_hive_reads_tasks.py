"""Apache Hive reads what several tasks wrote."""

from hive_readings import HiveReadings
from package_test import PackageTest
from test_shared_writes import LAYOUTS, write_in_tasks


def ddl_of(layout, file_format):
    columns = "(k int) PARTITIONED BY (p string)" if "partition_by" in layout else "(k int, p string)"
    buckets = f"CLUSTERED BY (k) INTO {layout['buckets']} BUCKETS" if "buckets" in layout else ""
    kind = "default" if file_format == "orc" else "insert_only"
    return (f"CREATE TABLE t {columns} {buckets} STORED AS {file_format} "
            f"TBLPROPERTIES ('transactional'='true', 'transactional_properties'='{kind}')")


class Hive(PackageTest):
    def test_every_layout(self):
        hive = HiveReadings(self)

        def keep(table, ddl, step, keys):
            hive.keep(table, ddl, f"{table}-{step}", [{"k": key, "p": str(key % 2)} for key in keys])

        for layout, file_format in [(layout, name) for layout in LAYOUTS for name in ("orc", "parquet")]:
            table = self.table({"k": "int", "p": "string"}, format=file_format, **layout)
            ddl = ddl_of(layout, file_format)
            last = 4095 if "buckets" in layout else 4096
            write_in_tasks(self.session, table, {0: range(10), 1: range(10, 20), last: range(20, 30)})
            keep(table, ddl, "appended", range(30))
            write_in_tasks(self.session, table, {0: range(50, 60), 1: range(60, 70), last: range(70, 80)}, overwrite=True)
            keep(table, ddl, "replaced", range(50, 80))
            if file_format == "orc":
                self.ctl("sql", f"DELETE FROM {table} WHERE k % 3 = 0")
                keep(table, ddl, "deleted", [key for key in range(50, 80) if key % 3])
        hive.check()
