"""The manual's half-moved site: Trino has one catalog for Hive's metastore and one for Skep."""

import json
import re

from hive_types import ttypes as hive
from test_cutover import CutoverTest

from tests.support.hive.metastore_servers import running
from tests.support.hive.trino_client import TrinoError, run_statement


class HalfMoved(CutoverTest):
    daemon_options = ("--thrift.listen", "0")

    def trino(self, statement):
        return sorted(run_statement(self.url, statement))

    def refused(self, message, statement):
        self.assertRaisesRegex(TrinoError, message, self.trino, statement)

    def promote(self, database):
        """Returns the views that its dry run warns of."""
        command = "promote", f"{database}.*", "--metastore", self.direct_uri
        done = self.try_ctl(*command, "--dry-run")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.ctl(*command, "--yes")
        return sorted(re.findall(r"view \w+\.(\w+) ", done.stderr))

    def test_two_catalogs_and_the_views_between_them(self):
        sales = self.db
        self.define("orders")
        self.create_database()
        web = self.db
        self.define("clicks")
        port = re.findall(r"thrift.ready .*127.0.0.1:(\d+)", (self.home / "log").read_text())[-1]
        self.url = self.enterContext(running("trino", env={
            "SKEP_TRINO_METASTORE": self.direct_uri, "SKEP_TRINO_SECOND_METASTORE": f"thrift://127.0.0.1:{port}"}))["SKEP_TEST_TRINO"]
        by_order = f"SELECT k, o.s item, c.s page FROM {{}}{sales}.orders o JOIN {{}}{web}.clicks c USING (k)"
        totals = f"SELECT count(*) n FROM {{}}{sales}.orders"
        for statement in (f"INSERT INTO {sales}.orders VALUES (1, 'tea')", f"INSERT INTO {web}.clicks VALUES (1, 'home')",
                          f"CREATE VIEW {web}.by_order AS {by_order.format('', '')}", f"CREATE VIEW {sales}.totals AS {totals.format('')}",
                          f"CREATE VIEW {web}.pages AS SELECT s FROM {web}.clicks"):
            self.trino(statement)
        text = f"SELECT `orders`.`k` FROM `{sales}`.`orders`"
        self.hms.create_table(hive.Table("of_hive", web, "owner", sd=hive.StorageDescriptor([hive.FieldSchema("k", "int")], serdeInfo=hive.SerDeInfo()),
                                         partitionKeys=[], parameters={}, tableType="VIRTUAL_VIEW", viewOriginalText=text, viewExpandedText=text))
        self.replicate()
        self.assertEqual(self.promote(sales), ["by_order", "of_hive", "totals"])

        # Each database is written through its owner's catalog, and a query can join the two.
        self.trino(f"INSERT INTO skep.{sales}.orders VALUES (2, 'jam')")
        self.trino(f"INSERT INTO hive.{web}.clicks VALUES (2, 'cart')")
        joined = [[1, "tea", "home"], [2, "jam", "cart"]]
        self.assertEqual(self.trino(by_order.format("skep.", "hive.")), joined)
        self.refused(f"Hive views are not supported: '{sales}.orders'", f"SELECT * FROM hive.{sales}.orders")
        self.refused("it follows a table in Hive", f"INSERT INTO skep.{web}.clicks VALUES (3, 'lost')")
        self.assertEqual([json.loads(self.ctl("show", what, "--json")).get(what, []) for what in ("transactions", "locks")], [[], []])

        # Exactly the views that were named fail, until the advice is followed.
        self.assertEqual(self.trino(f"SELECT * FROM hive.{web}.pages"), [["cart"], ["home"]])
        for view, query, rows in (f"hive.{web}.by_order", by_order.format("skep.", "hive."), joined), (f"skep.{sales}.totals", totals.format("skep."), [[2]]):
            self.refused(f"Hive views are not supported: '{sales}.orders'", f"SELECT * FROM {view}")
            self.trino(f"CREATE OR REPLACE VIEW {view} AS {query}")
            self.assertEqual(self.trino(f"SELECT * FROM {view}"), rows)
        self.replicate()
        self.assertEqual(self.sql("SELECT * FROM of_hive ORDER BY k").split(), ["k", "1", "2"])

        self.assertEqual(self.promote(web), ["by_order", "pages"])
        self.trino(f"CREATE OR REPLACE VIEW skep.{web}.by_order AS {by_order.format('skep.', 'skep.')}")
        self.assertEqual(self.trino(f"SELECT * FROM skep.{web}.by_order"), joined)
