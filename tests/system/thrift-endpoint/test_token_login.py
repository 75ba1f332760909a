"""Logins with delegation tokens that are put into the store, so that no KDC is needed. test_delegation.py has one."""

import base64
import contextlib
import hashlib
import re
import sqlite3
import struct

from hive_types import ttypes as hive
from thrift.protocol.TBinaryProtocol import TBinaryProtocol
from thrift.Thrift import TApplicationException
from thrift.transport.TSocket import TSocket
from thrift.transport.TTransport import TFramedTransport

from tests.support.hive.events import events_after, fire
from tests.support.hive.thrift_client import EndpointTest, MetastoreService, lock_request

START, OK, COMPLETE = 1, 2, 5
PAST, FUTURE = b"\2", b"\x80" * 6 + b"\x10"


def encoded(text):
    return base64.b64encode(text.encode()).decode()


def token_of(owner, password="secret", kind="HIVE_DELEGATION_TOKEN"):
    fields = "".join(chr(len(text)) + text for text in (owner, password, kind, "service"))
    return base64.urlsafe_b64encode(fields.encode()).decode().rstrip("=")


def md5(text, start=b""):
    return hashlib.md5(start + text.encode())


class TokenLogin(EndpointTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.stop_daemon()
        with contextlib.closing(sqlite3.connect(cls.home / "store/skep.db")) as store, store:
            for owner in "ann", "bob", "eve", "expired", "overdue", "unrenewable":
                renewer = "" if owner == "unrenewable" else owner
                texts = "".join(f"\0\0{chr(2 * len(text))}{text}" for text in (encoded("secret"), owner, renewer, "hive"))
                times = {"expired": PAST * 2, "overdue": PAST + FUTURE, "unrenewable": PAST + FUTURE}.get(owner, FUTURE * 2)
                store.execute("INSERT INTO attachments VALUES (0, '#tokens', ?, ?)", (encoded(owner), texts.encode() + times))
        key = struct.pack(">HH1sH4sIIBHH16s", 1, 1, b"R", 4, b"hive", 1, 0, 1, 17, 16, b"")
        (cls.home / "keytab").write_bytes(b"\5\2" + struct.pack(">I", len(key)) + key)
        cls.daemon_options = ("--thrift.keytab", cls.home / "keytab", "--delegation.proxies", "hive:*", "--auth.enabled", "true",
                              "--auth.readers", "bob", "--auth.grants", "d:writer:ann")
        cls.start_daemon()

    def log_in(self, owner, password="secret", more=""):
        (socket := TSocket("127.0.0.1", self.port())).open()
        self.addCleanup(socket.close)

        def exchange(expected, *messages):
            socket.write(b"".join(struct.pack(">BI", status, len(text)) + text.encode() for status, text in messages))
            status, size = struct.unpack(">BI", socket.readAll(5))
            text = socket.readAll(size).decode()
            if status != expected:
                raise PermissionError(text)
            return text

        (nonce,) = re.findall('nonce="(.*?)"', exchange(OK, (START, "DIGEST-MD5"), (OK, "")))
        secret = md5(f":{nonce}:c", md5(f"{encoded(owner)}:default:{encoded(password)}").digest()).hexdigest()
        proof = md5(f"{secret}:{nonce}:00000001:c:auth:{md5('AUTHENTICATE:null/default').hexdigest()}").hexdigest()
        exchange(COMPLETE, (OK, (f'username="{encoded(owner)}",realm="default",nonce="{nonce}",nc=00000001,cnonce="c",'
                                 f'digest-uri="null/default",response={proof}{more}')))
        return MetastoreService.Client(TBinaryProtocol(TFramedTransport(socket)))

    def test_refused_logins(self):
        for message, *login in (("has expired", "expired"), ("another metastore", "nobody"), ("password is wrong", "ann", "guess"),
                                ("only for its owner", "ann", "secret", ",authzid=hive"), ("malformed", "ann", "secret", ',a="'),
                                ("repeats", "ann", "secret", ",username=x"), ("not offered", "ann", "secret", ",qop=auth-conf")):
            self.assertRaisesRegex(PermissionError, message, self.log_in, *login)

    def test_a_login_renews_a_token_that_has_a_renewer(self):
        self.assertGreater(self.log_in("overdue").renew_delegation_token(token_of("overdue")), 1)
        self.assertRaisesRegex(PermissionError, "has expired", self.log_in, "unrenewable")

    def test_only_the_whole_token_is_renewed_or_cancelled(self):
        client, token = self.log_in("eve"), token_of("eve")
        for bad in ("?", token + "AAAA", token_of("eve", "guess"), token_of("eve", kind="HDFS"), token_of("ann"),
                    *(token[:size] for size in range(len(token)))):
            self.assertRaises(hive.MetaException, client.renew_delegation_token, bad)
            self.assertRaises(hive.MetaException, client.cancel_delegation_token, bad)
        self.assertGreater(client.renew_delegation_token(token), 0)
        client.cancel_delegation_token(token)
        self.assertRaisesRegex(PermissionError, "was cancelled", self.log_in, "eve")

    def test_roles_apply_to_events(self):
        table, writer, reader = self.create("k int"), self.log_in("ann"), self.log_in("bob")
        (event,) = fire(writer, table, refreshEvent=True)
        self.assertRaisesRegex(TApplicationException, "user bob", fire, reader, table, refreshEvent=True)
        self.assertRaisesRegex(TApplicationException, "user ann", events_after, writer, 0)
        for events in events_after(reader, event - 1), events_after(writer, event - 1, dbName="d"):
            self.assertEqual([one.eventType for one in events], ["RELOAD"])

    def test_a_reader_gets_a_transaction_in_which_it_cannot_write(self):
        table, reader = self.create("k int"), self.log_in("bob")
        txn = self.open(reader)
        self.assertEqual(reader.lock(lock_request(txn, table)).state, hive.LockState.ACQUIRED)
        reader.commit_txn(hive.CommitTxnRequest(txn))
        write = lock_request(self.open(reader), table, "SHARED_WRITE", "INSERT")
        self.assertRaisesRegex(hive.TxnAbortedException, "user bob", reader.lock, write)
