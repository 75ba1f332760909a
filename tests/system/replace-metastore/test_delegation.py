"""Delegation tokens, with a KDC and Hive's Java client."""

import json
import os
import shutil
import signal
import subprocess
import time
from pathlib import Path

from tests.support.failover.group import GroupTest
from tests.support.hive.java_client import java_command
from tests.support.hive.metastore_servers import running
from tests.support.launcher import wait_for
from tests.support.ports import free_port

PRINCIPALS = {"hive": "hive/localhost", "HTTP": "HTTP/localhost", "skep": "skep"}
GONE = "has expired, was cancelled"


class Refused(Exception):
    pass


class Tokens(GroupTest):
    java: subprocess.Popen

    @classmethod
    def setUpClass(cls):
        kdc = cls.enterClassContext(running("kdc"))
        os.environ.update(kdc, KRB5RCACHEDIR=kdc["SKEP_TEST_KEYTABS"])
        command = [*java_command("metastore", {"java.security.krb5.conf": kdc["KRB5_CONFIG"]}), Path(__file__).with_name("TokenCalls.java")]
        cls.java = cls.enterClassContext(subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True))

    def setUp(self):
        super().setUp()
        self.configure({"thrift.keytab": self.keytab("hive"), "delegation.proxies": "hive/_HOST@SKEP.TEST:*,HTTP:ann@SKEP.TEST",
                        "audit.target": self.home / "audit", "store.lease": "5s"})
        for daemon in self.daemons:
            daemon.settings["thrift.listen"] = free_port()

    def keytab(self, user):
        return f"{os.environ['SKEP_TEST_KEYTABS']}/{user}.keytab"

    def serve(self, settings=None):
        self.a.stop()
        self.configure(settings or {})
        (self.a.home / "log").unlink(missing_ok=True)
        self.a.start()
        self.use(self.a)

    def use(self, daemon):
        wait_for(lambda: "thrift.ready" in daemon.log(), "the endpoint")
        self.uri = f"thrift://localhost:{daemon.settings['thrift.listen']}"

    def call(self, who, *words, protection="authentication"):
        """`who` is a user with a keytab, or a token."""
        login = (PRINCIPALS[who], self.keytab(who)) if who in PRINCIPALS else ("token", who)
        print(self.uri, protection, *login, *words, sep="\t", file=self.java.stdin, flush=True)
        outcome, _, text = next(line for line in self.java.stdout if line.startswith(("ok:", "error:"))).strip().partition(":")
        if outcome != "ok":
            raise Refused(text)
        return text

    def refused(self, message, *call):
        self.assertRaisesRegex(Refused, message, self.call, *call)

    def test_each_protection(self):
        self.serve()
        token = self.call("hive", "get", "ann@SKEP.TEST", "hive/_HOST@SKEP.TEST")
        self.assertIn("owner=ann, renewer=hive, realUser=hive", self.call("hive", "describe", token))
        for protection in ("authentication", "integrity", "privacy"):
            for size in (*range(1, 9), 3000):
                self.assertEqual(self.call(token, "create", f"{protection}{size}", "x" * size, protection=protection), "x" * size)

    def test_only_listed_principals_act_for_others(self):
        self.serve()
        for_ann, own = self.call("HTTP", "get", "ann", "hive"), self.call("skep", "get", "skep", "")
        self.refused('MetaException.*may not act for bob; add "HTTP:bob"', "HTTP", "get", "bob", "hive")
        self.refused("may not act for skep@OTHER", "skep", "get", "skep@OTHER", "")
        self.refused("token with a token", for_ann, "get", "ann", "ann")
        self.refused("may not renew", for_ann, "renew", for_ann)
        self.refused("may not cancel", "skep", "cancel", for_ann)
        for owner in "", "x" * 129, "a\x01":
            self.refused("MetaException.*INVALID_REQUEST", "hive", "get", owner, "hive")
        self.serve({"delegation.proxies": "HTTP:bob"})
        self.refused("no longer lets HTTP act for ann", for_ann, "list")
        for token in own, self.call("HTTP", "get", "bob", "hive"):
            self.assertEqual(self.call(token, "list"), "[default]")

    def test_roles_and_the_audit_log_have_the_owner(self):
        self.serve({"auth.enabled": "true", "auth.operators": "hive", "auth.grants": "mine:operator:ann"})
        self.refused(r"user bob \(role: none\)", "hive", "get", "bob", "hive")
        token = self.call("hive", "get", "ann", "hive")
        self.call(token, "create", "mine", "hers")
        self.refused("user ann", token, "create", "other", "not hers")
        text = (self.home / "audit").read_text()
        audited = [[one[key] for key in ("action", "user", "proxy", "authentication", "outcome")]
                   for one in map(json.loads, text.splitlines())]
        self.assertIn(["GetDelegationToken", "hive", "", "kerberos", "OK"], audited)
        self.assertIn(["CreateDatabase", "ann", "hive", "delegation", "OK"], audited)
        self.assertNotIn(token, text + self.a.log())

    def test_no_token_is_stored_where_everyone_can_read_it(self):
        self.serve()
        for directory in self.home, self.a.home:
            directory.chmod(0o755)
        with self.assertRaisesRegex(Refused, "open to all users") as refusal:
            self.call("hive", "get", "ann", "hive")
        subprocess.run(str(refusal.exception).split("`")[1], shell=True, check=True)
        self.call("hive", "get", "ann", "hive")

    def test_expiry(self):
        self.serve({"delegation.renew-interval": "1h", "delegation.max-lifetime": "2h"})
        token = self.call("hive", "get", "ann", "hive")
        self.assertAlmostEqual(int(self.call("hive", "renew", token)) / 1000, time.time() + 3600, delta=300)
        self.serve({"delegation.renew-interval": "1d"})
        self.assertIn(f"maxDate={self.call('hive', 'renew', token)},", self.call("hive", "describe", token))
        self.serve({"delegation.renew-interval": "1s"})
        expiry = int(self.call("hive", "renew", token)) / 1000
        wait_for(lambda: time.time() > expiry, "the renewal to be due")
        self.refused(GONE, token, "list")
        self.serve({"delegation.renew-interval": ""})  # a login renews only while that is unset
        self.assertEqual(self.call(token, "list"), "[default]")
        self.serve({"delegation.max-lifetime": "1s"})
        token = self.call("hive", "get", "ann", "hive")
        end = time.time() + 1
        wait_for(lambda: time.time() > end, "the token's end")
        self.refused(GONE, token, "list")
        self.refused(GONE, "hive", "renew", token)

    def test_takeover_and_restore(self):
        self.start()
        self.use(self.a)
        kept, cancelled = (self.call("hive", "get", "ann", "hive") for _ in range(2))
        backup = shutil.copy(json.loads(self.ctl("backup", "--json"))["path"], self.home)
        self.call(cancelled, "cancel", cancelled)
        self.a.stop(signal.SIGKILL)
        self.use(self.b)
        self.assertEqual(self.call(kept, "list"), "[default]")
        self.call("hive", "renew", kept)
        self.refused(GONE, cancelled, "list")
        self.b.stop()
        (self.home / "new").mkdir()
        self.configure({"store.url": "", "store.path": self.home / "new/skep.db"})
        self.assertIn("All delegation tokens are cancelled", self.assert_runs(self.a, "restore", backup))
        self.serve()
        self.refused(GONE, cancelled, "list")
