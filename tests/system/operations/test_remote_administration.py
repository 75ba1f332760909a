"""`show workers`, `show settings` and `reload`, over TCP."""

import json
from concurrent.futures import ThreadPoolExecutor

from tests.support.daemon.secure_daemon import SecureDaemonTest
from tests.support.harness import wait_for

SECRETS = (
    "postgresql://u:hunter2@h/d",
    "postgresql://u:hunter2@a:1,b:2/d?sslpassword=hunter2&sslmode=require",
    "postgresql://h:5432/d?password=a@hunter2",
    "postgresql://h/d?pass%77ord=hunter2",
    "postgresql://u:hunter2password=x@h/d",
    "host=h Password = 'a&hunter2' user=u",
    "u:hunter2@h/d",
    "s3://key:a/hunter2@bucket/path",
    "abfss://c@a.dfs.core.windows.net/p?sv=1&sig=hunter2",
    "https://a.blob.core.windows.net/c?sig=hunter2",
    "AccountName=a;AccountKey=x//hunter2==;EndpointSuffix=core.windows.net",
)


class RemoteCase(SecureDaemonTest):
    def try_as(self, user, *arguments):
        return self.try_ctl("--endpoint", self.tcp(), "--token-file", f"{user}.token", *arguments)

    def operate(self, *arguments):
        done = self.try_as("operator", *arguments)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout


class Settings(RemoteCase):
    def setUp(self):
        self.write_config("")
        self.operate("reload")

    def setting(self, key):
        (one,) = json.loads(self.operate("show", "settings", key, "--json"))["settings"]
        return one["value"], one["source"], one["restartValue"]

    def test_they_are_for_operators(self):
        self.write_config("[backup]\nkeep = 3")
        for user in ("reader", "writer", "worker"):
            for command in (["show", "workers"], ["show", "settings"], ["reload"]):
                self.assertEqual(self.try_as(user, *command).returncode, 5)
        self.fails("no --dry-run", "reload", "--dry-run")
        self.assertEqual(self.setting("backup.keep"), ("14", "default", ""))
        self.operate("reload")
        self.assertEqual([(one["action"], one["user"], one["target"]) for one in self.audit()[-2:]],
                         [("Reload", "", "backup.keep"), ("ReloadSettings", "operator", "")])

    def test_a_reload_says_what_has_changed_and_what_needs_a_restart(self):
        self.write_config('[backup]\nkeep = 3\n[txn]\ntimeout = "77s"')
        restart = 'needs a restart: txn.timeout: "5m" -> "77s"\n'
        self.assertEqual(self.operate("reload"), "changed backup.keep: 14 -> 3\n" + restart)
        self.assertEqual(self.operate("reload"), restart)
        self.assertEqual(self.setting("backup.keep"), ("3", f"{self.home}/skepd.toml:5:8", ""))
        self.assertEqual(self.setting("txn.timeout"), ('"5m"', "default", '"77s"'))
        self.assertEqual(self.setting("store.reserve"), ('"1MiB"', "--store.reserve", ""))

    def test_a_bad_file_changes_nothing_and_each_error_is_named(self):
        for text, errors in (("[backup]\nkeep = 3\nkep = 1\n[txn]\ntimeout = 5", ("did you mean backup.keep", "toml:8:11: txn.timeout")),
                             ("[backup", ("skepd.toml:4",)),
                             (f'[backup]\nkeep = 3\n[log]\ntarget = "{self.home}"', ("log.target",))):
            self.write_config(text)
            for error in (*errors, "nothing has changed"):
                self.fails(error, "reload")
            self.assertEqual(self.setting("backup.keep")[0], "14")
        self.fails("skepctl reload", "doctor")

    def test_a_token_is_revoked_when_the_reload_returns(self):
        before = (self.home / "tokens").read_text()
        self.new_token("guest", "reader")
        self.operate("reload")
        self.assertEqual(self.try_as("guest", "status").returncode, 0)
        (self.home / "tokens").write_text(before)
        self.operate("reload")
        self.assertEqual(self.try_as("guest", "status").returncode, 5)

    def test_concurrent_reloads_are_all_answered(self):
        with ThreadPoolExecutor(8) as threads:
            self.assertEqual(list(threads.map(self.operate, 16 * ["reload"])), 16 * [""])

    def test_secrets_are_hidden_whether_or_not_the_setting_takes_them(self):
        for secret in SECRETS:
            for text in (f'[store]\nurl = "{secret}"', f'[backup]\ndirectory = "{secret}"', f'[scrub]\nrate = ["a", "{secret}"]'):
                self.write_config(text)
                done = self.try_as("operator", "reload")
                shown = done.stdout + done.stderr + self.operate("show", "settings", "--json")
                self.assertIn("***", done.stdout + done.stderr, text)
                self.assertNotIn("hunter2", shown, text)
        self.assertNotIn("hunter2", (self.home / "log").read_text() + (self.home / "audit").read_text())

    def test_what_only_looks_like_a_secret_is_shown(self):
        self.write_config(f'grants = ["sales:reader:@root"]\n[backup]\ndirectory = "{self.home}/key=1/a@b"')
        self.operate("reload")
        self.assertNotIn("***", self.operate("show", "settings"))


class Workers(RemoteCase):
    daemon_options = ("--compactor.workers", "0")

    def workers(self):
        return [line.split("\t") for line in self.operate(
            "show", "workers", "-o", "tsv", "--no-headers", "--columns", "worker,pool,state,table").splitlines()]

    def test_idle_and_working_ones_of_each_pool_and_a_claim_after_a_restart(self):
        self.assertIn("no workers", self.try_as("operator", "show", "workers").stderr)
        table = self.create("k int")
        self.insert(table, [{"k": 1}])
        self.ctl("compact", table, "--type", "major")
        self.client("worker").call("ClaimCompaction", worker="busy")
        self.stop_daemon()
        self.start_daemon()
        self.assertEqual(self.workers(), [["busy", "default", "silent", table]])
        self.client("worker").call("ClaimCompaction", worker="busy")
        self.start_remote_worker("--name", "far", "--compactor.pool", "night", "--compactor.workers", "1")
        wait_for(lambda: self.workers() == [["busy", "default", "working", table], ["far-1", "night", "idle", ""]], "both")
