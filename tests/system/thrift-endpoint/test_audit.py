"""What the audit log says of changes through the metastore endpoint."""

import json

from tests.support.hive.thrift_client import EndpointTest


class Audit(EndpointTest):
    @classmethod
    def skepd_command(cls):
        return [*super().skepd_command(), "--audit.target", cls.home / "audit"]

    def logged(self, field):
        return "; ".join(json.loads(line)[field] for line in (self.home / "audit").read_text().splitlines())

    def test_truncates_are_recorded(self):
        client = self.connect()
        for name, words in (("a", "TABLE"), ("e", "EXTERNAL TABLE")):
            self.ctl("sql", f"CREATE {words} {name} (k int) PARTITIONED BY (p int) TBLPROPERTIES ('external.table.purge' = 'true');"
                            f"INSERT INTO {name} VALUES (1, 1)")
            client.truncate_table("default", name, ["p=1"])
            self.assertIn(f'name=default.{name} file_changes={{kind=KIND_TRUNCATE partition="p=1"}}', self.logged("target"))
