"""EngineService plans no scan of the first ACID layout."""

from test_engines import EngineTest


class Upgrade(EngineTest):
    def test_a_table_of_hive_2_must_be_upgraded_first(self):
        table, source = self.new_name(), self.fixture("hive2-written/a-updates")
        self.ctl("register", "table", table, self.writable_copy(source / "table", self.location(table)), "--ddl", source / "ddl.sql")
        scan = {"partitions": [""], "columns": [{"name": "id", "type": "int"}]}
        self.refuses(f"skepctl compact {table} --upgrade", "PlanScan", **(use := self.begin(table)), **scan)
        self.call("CommitTransaction", txn_id=use["txn_id"])
        self.ctl("compact", table, "--upgrade")
        self.assertEqual(len(self.call("PlanScan", **self.begin(table), **scan)["groups"]), 2)
