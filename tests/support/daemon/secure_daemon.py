"""A daemon with authentication, and a gRPC client built from the published descriptors."""

import json
import os
import queue
import re
import signal
import subprocess
from pathlib import Path

import grpc
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory

from tests.support.harness import SKEPCTL, DaemonTest, wait_for

FILES = descriptor_pb2.FileDescriptorSet.FromString(Path(os.environ["SKEP_DESCRIPTORS"]).read_bytes()).file
POOL = descriptor_pool.DescriptorPool()
for proto in FILES:
    POOL.Add(proto)
METHODS = {
    method.name: method
    for proto in FILES if proto.package == "skep.v1"
    for service in POOL.FindFileByName(proto.name).services_by_name.values()
    for method in service.methods
}
OPERATIONS = {
    field.message_type.name.removesuffix("Request"): field.name
    for field in POOL.FindMessageTypeByName("skep.v1.SessionOperation").oneofs_by_name["request"].fields
}
STATUS_NAMES = {code.value[0]: code.name for code in grpc.StatusCode}


class Client:
    """Every call returns the name of its status code, and the first reply or the error's text."""

    def __init__(self, endpoint, token=None):
        self.channel = grpc.insecure_channel(endpoint)
        self.metadata = [("authorization", f"Bearer {token}")] if token else []

    def stream(self, name, requests):
        method = METHODS.get(name) or POOL.FindMethodByName(name)
        request_type, reply_type = map(message_factory.GetMessageClass, (method.input_type, method.output_type))
        stub = self.channel.stream_stream(f"/{method.containing_service.full_name}/{method.name}",
                                          request_type.SerializeToString, reply_type.FromString)
        messages = (json_format.ParseDict(request, request_type()) for request in requests)
        return stub(messages, metadata=self.metadata, timeout=60)

    def call(self, method, /, **request):
        replies = self.stream(method, [request])
        try:
            return "OK", json_format.MessageToDict(next(replies), preserving_proto_field_name=True)
        except grpc.RpcError as error:
            return error.code().name, error.details()
        finally:
            replies.cancel()

    def operation(self, method, /, **request):
        """The same as an operation of a new session."""
        field = OPERATIONS[method]
        first = {"hello": hello(), "operations": [{"number": 1, field: request}]}
        with Feed(first) as feed:
            try:
                answer = next(reply for reply in self.stream("Session", feed) if reply.answers).answers[0]
            except grpc.RpcError as error:
                return error.code().name, error.details()
        if answer.error.code:
            return STATUS_NAMES[answer.error.code], answer.error.message
        return "OK", json_format.MessageToDict(getattr(answer, field), preserving_proto_field_name=True)


def hello():
    return {"session_id": os.urandom(11).hex() + "==", "epoch": 1}


class Feed:
    """The requests of a stream that stays open until the `with` block ends."""

    def __init__(self, first):
        self.queue: queue.SimpleQueue = queue.SimpleQueue()
        self.queue.put(first)

    def __iter__(self):
        return iter(self.queue.get, None)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.queue.put(None)


class SecureDaemonTest(DaemonTest):
    """Has a token for each role, named after it. The test's own user is an operator on the Unix socket."""

    config = ""

    @classmethod
    def start_daemon(cls):
        if not (cls.home / "tokens").exists():
            for role in ("reader", "writer", "worker", "operator"):
                cls.new_token(role, role)
            cls.write_config(cls.config)
        super().start_daemon()

    @classmethod
    def skepd_command(cls):
        return [*super().skepd_command(), "--config", cls.home / "skepd.toml", "--server.listen", "127.0.0.1:0",
                "--audit.target", cls.home / "audit"]

    @classmethod
    def write_config(cls, more):
        (cls.home / "skepd.toml").write_text(f'[auth]\nenabled = true\ntoken_file = "{cls.home}/tokens"\n{more}')

    @classmethod
    def new_token(cls, user, role, *options):
        path = cls.home / f"{user}.token"
        command = [SKEPCTL, "token", "create", user, "--role", role, "--file", cls.home / "tokens", *options]
        path.write_text(subprocess.run(command, check=True, capture_output=True, text=True).stdout)
        return path

    def tcp(self):
        return re.findall(r"daemon.ready .*(127.0.0.1:\d+)", (self.home / "log").read_text())[-1]

    def client(self, user):
        client = Client(self.tcp(), user and (self.home / f"{user}.token").read_text().strip())
        self.addCleanup(client.channel.close)
        return client

    def audit(self):
        return [json.loads(line) for line in (self.home / "audit").read_text().splitlines()]

    def reload(self):
        """Returns the reload's audit event."""
        def reloads():
            return [event for event in self.audit() if event["action"] == "Reload"]

        before = len(reloads())
        self.daemon.send_signal(signal.SIGHUP)
        wait_for(lambda: len(reloads()) > before, "the reload")
        return reloads()[-1]


def lock_on(table, kind):
    database, name = table.split(".")
    return [{"resource": {"database": database, "table": name}, "kind": f"LOCK_KIND_{kind}"}]


def name_of(table):
    return dict(zip(("database", "table"), table.split("."), strict=True))
