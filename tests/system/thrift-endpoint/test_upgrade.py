"""An engine never gets to read the first ACID layout."""

from hive_types import ttypes as hive

from tests.support.hive.thrift_client import EndpointTest, lock_request


class Upgrade(EndpointTest):
    def test_reads_and_writes_wait_for_the_upgrade(self):
        table, source, client = self.new_name(), self.fixture("hive2-written/a-updates"), self.connect()
        self.ctl("register", "table", table, self.writable_copy(source / "table", self.location(table)), "--ddl", source / "ddl.sql")
        calls = [lambda txn: client.get_valid_write_ids(hive.GetValidWriteIdsRequest([table], f"{txn}:{2**63 - 1}::")),
                 lambda txn: client.lock(lock_request(txn, table)),
                 lambda txn: client.allocate_table_write_ids(hive.AllocateTableWriteIdsRequest(*table.split("."), [txn]))]
        for call in calls:
            txn = self.open(client)
            self.assertRaisesRegex(Exception, f"skepctl compact {table} --upgrade", call, txn)
            client.abort_txn(hive.AbortTxnRequest(txn))
        earlier = self.open(client)
        self.ctl("compact", table, "--upgrade", "--timeout", "60s")
        self.assertRaisesRegex(hive.MetaException, "after this transaction began", calls[0], earlier)
        for call in calls:
            call(self.open(client))
