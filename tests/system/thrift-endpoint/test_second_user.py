"""With default settings, the endpoint serves only those whom the Unix socket admits."""

import inspect
import json
import signal

from hive_endpoint import MetastoreService
from hive_types import ttypes as hive
from thrift.Thrift import TException, TType
from thrift.transport.TSocket import TSocket

from tests.support.daemon.other_user import connect_as_nobody, need_root
from tests.support.harness import wait_for
from tests.support.hive.thrift_client import EndpointTest


def sample(kind, details, name=""):
    """A value of a Thrift type that names default.pay wherever it can."""
    if kind == TType.STRUCT:
        return details[0](**{field[2]: sample(field[1], field[3], field[2]) for field in details[1] if field})
    if kind in (TType.LIST, TType.SET):
        return [sample(details[0], details[1], name)]
    if kind == TType.STRING:
        text = "hive" if "cat" in name.lower() else "default" if "db" in name.lower() else "pay"
        return text.encode() if details == "BINARY" else text
    return {} if kind == TType.MAP else 1


class SecondUser(EndpointTest):
    @classmethod
    def skepd_command(cls):
        (cls.home / "skepd.toml").touch()
        return [*super().skepd_command(), "--config", cls.home / "skepd.toml", "--audit.target", cls.home / "audit"]

    def connect_as_nobody(self):
        socket = TSocket()
        socket.open = lambda: socket.setHandle(connect_as_nobody(self.port()))
        return self.connect(socket)

    def test_every_method_is_refused_until_the_user_is_trusted(self):
        need_root()
        self.ctl("sql", "CREATE TABLE pay (salary int)")
        client = self.connect_as_nobody()
        for name, _ in inspect.getmembers(MetastoreService.Iface, inspect.isfunction):
            if not hasattr(client, f"recv_{name}"):  # it has no reply
                continue
            fields = getattr(MetastoreService, f"{name}_args").thrift_spec
            with self.subTest(name), self.assertRaisesRegex(TException, 'add .?"nobody.?" to auth.trusted'):
                getattr(client, name)(*(sample(field[1], field[3], field[2]) for field in fields if field))
        (self.home / "skepd.toml").write_text('auth.trusted = ["nobody"]')
        self.daemon.send_signal(signal.SIGHUP)
        wait_for(lambda: "config.reloaded" in (self.home / "log").read_text(), "the reload")
        client.set_ugi("root", [])
        client.create_database(hive.Database("made"))
        self.assertEqual(client.get_all_tables("default"), ["pay"])
        events = map(json.loads, (self.home / "audit").read_text().splitlines())
        self.assertEqual([event["user"] for event in events if "made" in event["target"]], ["nobody"])
