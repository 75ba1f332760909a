"""Who may call the metastore endpoint."""

import json
import re
import ssl

from hive_types import ttypes as hive
from thrift.Thrift import TApplicationException, TException
from thrift.transport.TSSLSocket import TSSLSocket
from thrift.transport.TTransport import TTransportException

from tests.support.daemon.certificates import make_certificate
from tests.support.hive.catalog_harness import partition_of, text_table, write
from tests.support.hive.thrift_client import EndpointTest, lock_request, table_of


class Roles(EndpointTest):
    @classmethod
    def skepd_command(cls):
        for name, issuer in (("ca", None), ("other", None),
                             *((name, "ca") for name in ("server", "rita", "will", "wanda", "gus"))):
            make_certificate(cls.home, name, issuer)
        make_certificate(cls.home, "forged", "other", "/CN=will")
        return [*super().skepd_command(), "--tls.cert-file", cls.home / "server.crt", "--tls.key-file",
                cls.home / "server.key", "--tls.client-ca-file", cls.home / "ca.crt", "--tls.client-auth", "optional",
                "--auth.enabled", "true", "--auth.readers", "rita", "--auth.writers", "will,wanda",
                "--auth.grants", "own:operator:gus,Shared:reader:gus"]

    def connect_as(self, name):
        context = ssl.create_default_context(cafile=self.home / "ca.crt")
        if name:
            context.load_cert_chain(self.home / f"{name}.crt", self.home / f"{name}.key")
        client = self.connect(TSSLSocket("127.0.0.1", self.port(), ssl_context=context, validate_callback=lambda *_: None))
        if name:
            client.set_ugi("root", [])
        return client

    def test_the_certificate_decides_and_set_ugi_does_not(self):
        table = self.create("k int", "--partitioned-by", "p int")
        reader, writer, rival, nobody = map(self.connect_as, ("rita", "will", "wanda", None))
        txn, reading = self.open(writer), self.open(reader, txn_type=hive.TxnType.READ_ONLY)
        self.assertEqual(json.loads(self.ctl("show", "transactions", "--json"))["transactions"][0]["user"], "will")
        reader.get_valid_write_ids(hive.GetValidWriteIdsRequest([table]))
        attempts: tuple = (
            ("UNAUTHENTICATED", nobody.get_all_databases),
            ("UNAUTHENTICATED", nobody.get_open_txns),
            ("UNAUTHENTICATED", nobody.get_partitions_by_names, *table.split("."), ["p=1"]),
            ("PERMISSION_DENIED", self.open, reader),
            ("PERMISSION_DENIED", reader.lock, lock_request(reading, table, operation="UPDATE")),
            ("PERMISSION_DENIED", reader.create_table, table_of(self.new_name())),
            ("PERMISSION_DENIED", reader.add_partitions, [hive.Partition(["1"], *table.split("."))]),
            ("PERMISSION_DENIED", rival.commit_txn, hive.CommitTxnRequest(txn)),
            ("PERMISSION_DENIED", rival.abort_txn, hive.AbortTxnRequest(txn)),
            ("PERMISSION_DENIED", writer.drop_table, *table.split("."), True),
        )
        for reason, call, *arguments in attempts:
            with self.subTest(call.__name__), self.assertRaisesRegex((TApplicationException, hive.MetaException, hive.TxnAbortedException), reason):
                call(*arguments)
        writer.commit_txn(hive.CommitTxnRequest(txn))
        self.assertIn("audit action=DropTable user=will", (self.home / "log").read_text())

    def test_emptying_a_plain_table_needs_the_writer_and_is_audited(self):
        name, writer = self.new_name(), self.connect_as("will")
        writer.create_table(text_table(name))
        directory = write(self.location(name), "1,a\n")
        self.assertRaisesRegex(TException, "PERMISSION_DENIED", self.connect_as("rita").truncate_table, *name.split("."), [])
        self.assertEqual(self.data_files(directory), ["000000_0"])
        writer.truncate_table(*name.split("."), [])
        self.assertEqual(self.data_files(directory), [])
        audited = re.findall(rf'audit action=UpdateTable user=(\w+) .*name={name}( .*?)?"? outcome=(\w+)', (self.home / "log").read_text())
        # Emptying the directory is one entry, and erasing the statistics another.
        self.assertEqual(audited, [("rita", "", "PERMISSION_DENIED"), ("will", "", "OK"),
                                   ("will", " file_changes={kind=KIND_TRUNCATE}", "OK"), ("will", "", "OK")])  # files, event, statistics

    def test_a_role_on_one_database_gives_nothing_on_another(self):
        for table in ("own.t", "shared.t", "secret.t"):
            self.ctl("create", "table", table, "--columns", "k int")
        client = self.connect_as("gus")
        txn = self.open(client)
        locks = lock_request(txn, "own.t", "SHARED_WRITE", "INSERT")
        locks.component += lock_request(txn, "shared.t").component
        client.lock(locks)
        client.get_valid_write_ids(hive.GetValidWriteIdsRequest(["shared.t"]))
        client.allocate_table_write_ids(hive.AllocateTableWriteIdsRequest("own", "t", [txn]))
        self.assertEqual([meta.dbName for meta in client.get_table_meta("*", "*", [])], ["own", "shared"])
        client.create_table(table_of("own.plain", parameters={}))
        moved = client.get_table("own", "plain")
        moved.dbName = "shared"
        attempts: tuple = (
            (client.get_table_req, hive.GetTableRequest("secret", "t")),
            (client.get_all_tables, "secret"),
            (client.get_functions, "secret", "*"),
            (client.get_valid_write_ids, hive.GetValidWriteIdsRequest(["secret.t"])),
            (client.lock, lock_request(txn, "secret.t")),
            (client.lock, lock_request(txn, "shared.t", "SHARED_WRITE", "INSERT")),
            (client.allocate_table_write_ids, hive.AllocateTableWriteIdsRequest("shared", "t", [txn])),
            (client.create_table, table_of("shared.other")),
            (client.alter_table, "own", "plain", moved),
            (client.truncate_table, "shared", "t", []),
            (client.drop_table, "shared", "t", True),
            (client.create_database, hive.Database("other")),
            (client.show_locks, hive.ShowLocksRequest()),
        )
        for call, *arguments in attempts:
            with self.subTest(call.__name__), self.assertRaisesRegex(TException, "PERMISSION_DENIED"):
                call(*arguments)
        self.assertTrue((self.home / "warehouse/own.db/plain").is_dir())
        client.commit_txn(hive.CommitTxnRequest(txn))
        client.drop_table("own", "t", True)

    def test_a_location_gives_a_role_on_one_database_no_other_files(self):
        warehouse, client = self.home / "warehouse", self.connect_as("gus")
        self.ctl("sql", "CREATE DATABASE IF NOT EXISTS own")
        self.ctl("sql", "CREATE DATABASE IF NOT EXISTS hr")
        (warehouse / "own.db").mkdir(exist_ok=True)
        (warehouse / "own.db/link").symlink_to(warehouse / "hr.db")
        self.connect_as("will").create_database(hive.Database("inner", locationUri=f"file:{warehouse}/own.db/outer/inner"))

        def denied(call, *arguments):
            with self.subTest(call.__name__), self.assertRaisesRegex(TException, "PERMISSION_DENIED"):
                call(*arguments)

        for place in ("hr.db/kept", "nobody", "own.db/link/behind", "own.db/outer"):
            directory = write(warehouse / place, "1,a\n")
            client.create_table(text_table("own.x", directory))
            denied(client.truncate_table, "own", "x", [])
            denied(client.drop_table, "own", "x", True)
            client.drop_table("own", "x", False)
            client.create_table(table := text_table("own.x", keys=["p"]))
            client.add_partition(partition_of(table, "a", directory.resolve()))
            denied(client.truncate_table, "own", "x", [])
            denied(client.drop_partition, "own", "x", ["a"], True)
            denied(client.drop_table, "own", "x", True)
            client.drop_table("own", "x", False)
            denied(client.alter_database, "own", hive.Database("own", locationUri=f"file:{directory.resolve()}"))
            adopting = table_of("own.x", parameters={"transactional": "true", "trino_query_id": "1"})
            adopting.sd.location = f"file:{directory}"
            denied(client.create_table, adopting)
            self.assertEqual((directory / "000000_0").read_text(), "1,a\n")
        denied(client.alter_database, "own", hive.Database("own", locationUri=f"file:{self.home}"))
        squatter = table_of("own.x")
        squatter.sd.location = f"file:{warehouse}/hr.db/.skep-trash"
        denied(client.create_table, squatter)

    def test_a_role_on_a_database_reaches_the_directory_that_it_was_given(self):
        place, client = self.home / "warehouse/granted", self.connect_as("gus")
        self.ctl("sql", "CREATE DATABASE IF NOT EXISTS own")
        self.connect_as("will").alter_database("own", hive.Database("own", locationUri=f"file:{place}"))
        self.addCleanup(client.alter_database, "own", hive.Database("own", locationUri=f"file:{self.home}/warehouse/own.db"))
        client.create_table(text_table("own.reached"))
        write(place / "reached", "1,a\n")
        client.truncate_table("own", "reached", [])
        self.assertEqual(self.data_files(place / "reached"), [])
        client.drop_table("own", "reached", True)
        self.assertFalse((place / "reached").exists())

    def test_other_connections_fail(self):
        with self.assertRaises((TTransportException, OSError)):
            self.connect_as("forged")
        with self.assertRaises((TTransportException, OSError)):
            self.connect().get_all_databases()
