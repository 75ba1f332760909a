"""Two programs run servers.sh at once, with a recipe that downloads nothing."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from tests.support.launcher import PATIENCE, wait_for
from tests.support.paths import SERVERS

RECIPE = """
pin=1
fetch() {
  echo >>"$SHARED/fetches"
  echo first >"$cache/first"
  until [[ -e "$SHARED/go" ]]; do sleep 0.02; done
  [[ ! -e "$SHARED/fail" ]] || false
  echo second >"$cache/second"
}
start() {
  spawn idle sleep 600
  wait_for 60 is_ours "$(cat "$state/idle.pid")"
  publish FILES "$(cat "$cache/first" "$cache/second" | paste -sd-)"
}
"""
STARTED = "export FILES=first-second\n"


class Servers(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        recipes = self.home / "tests/support/interop/servers"
        recipes.mkdir(parents=True)
        (recipes / "idle.sh").write_text(RECIPE)
        self.script = shutil.copy(SERVERS, recipes.parent)

    def begin(self, command, state):
        env = {**os.environ, "SHARED": self.home, "SKEP_SERVER_CACHE": self.home / "cache", "SKEP_SERVER_STATE": self.home / state}
        if command == "start":
            self.addCleanup(self.call, "stop", state)
        return subprocess.Popen([self.script, command, "idle"], env=env, text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def call(self, command, state):
        return self.begin(command, state).communicate(timeout=PATIENCE)

    def race(self, *states):
        """Starts the second while the first is downloading."""
        first = self.begin("start", states[0])
        wait_for((self.home / "cache/idle/first").exists, "the download")
        second = self.begin("start", states[1])
        lock = f":{(self.home / 'cache/idle.lock').stat().st_ino} "
        wait_for(lambda: any("->" in line and lock in line for line in Path("/proc/locks").read_text().splitlines()), "a waiter")
        (self.home / "go").touch()
        return sorted(one.communicate(timeout=PATIENCE) for one in (first, second))

    def test_one_downloads_and_both_get_all_of_it(self):
        self.assertEqual([output for output, _ in self.race("a", "b")], [STARTED, STARTED])
        self.assertEqual((self.home / "fetches").read_text(), "\n")

    def test_a_start_does_not_end_the_server_of_another(self):
        (_, refusal), (output, _) = self.race("a", "a")
        self.assertEqual(output, STARTED)
        self.assertIn("idle is already running", refusal)
        os.kill(int((self.home / "a/idle/idle.pid").read_text()), 0)
        self.assertEqual(self.call("env", "a")[0], STARTED)
        for end in "stop", "crash":
            self.call(end, "a")
            self.assertEqual(self.call("start", "a")[0], STARTED)

    def test_a_failed_download_is_repeated(self):
        for name in "go", "fail":
            (self.home / name).touch()
        self.assertEqual(self.call("start", "a")[0], "")
        (self.home / "fail").unlink()
        self.assertEqual(self.call("start", "a")[0], STARTED)
