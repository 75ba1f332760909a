"""A client for the metastore endpoint, and a daemon that serves one."""

import re

from hive_endpoint import MetastoreService
from hive_types import ttypes as hive
from thrift.protocol.TBinaryProtocol import TBinaryProtocol
from thrift.transport.TSocket import TSocket
from thrift.transport.TTransport import TBufferedTransport

from tests.support.harness import DaemonTest

ORC = "org.apache.hadoop.hive.ql.io.orc.Orc"

# Thrift's exceptions are immutable, so unittest would crash while reporting one.
for thrown in vars(hive).values():
    if isinstance(thrown, type) and issubclass(thrown, Exception):
        thrown.__setattr__ = Exception.__setattr__  # type: ignore[method-assign]


def lock_request(txn, table, kind="SHARED_READ", operation="SELECT", dynamic=False):
    component = hive.LockComponent(getattr(hive.LockType, kind), hive.LockLevel.TABLE, *table.split("."), None,
                                   getattr(hive.DataOperationType, operation), True, dynamic)
    return hive.LockRequest([component], txn, "ann", "host")


def table_request(name):
    """From a client that knows transactional tables, and is neither Trino nor Spark."""
    return hive.GetTableRequest(*name.split("."), processorCapabilities=["HIVEFULLACIDREAD", "HIVEMANAGEDINSERTREAD"])


def table_of(name, **changes):
    descriptor = hive.StorageDescriptor([hive.FieldSchema("k", "int")], None, f"{ORC}InputFormat", f"{ORC}OutputFormat",
                                        serdeInfo=hive.SerDeInfo(serializationLib=f"{ORC}Serde"))
    fields = {"sd": descriptor, "partitionKeys": [], "parameters": {"transactional": "true"}, **changes}
    return hive.Table(*reversed(name.split(".")), tableType="MANAGED_TABLE", **fields)


class EndpointTest(DaemonTest):
    @classmethod
    def skepd_command(cls):
        return [*super().skepd_command(), "--thrift.listen", "0"]

    @classmethod
    def port(cls):
        return int(re.findall(r"thrift.ready .*127.0.0.1:(\d+)", (cls.home / "log").read_text())[-1])

    def connect(self, socket=None):
        transport = TBufferedTransport(socket or TSocket("127.0.0.1", self.port()))
        transport.open()
        self.addCleanup(transport.close)
        return MetastoreService.Client(TBinaryProtocol(transport))

    def open(self, client, **options):
        return client.open_txns(hive.OpenTxnRequest(1, "ann", "host", **options)).txn_ids[0]
