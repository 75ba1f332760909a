"""A command gives the same result through the fork server as in a process that is loaded anew."""

import os
import subprocess
from concurrent.futures import ThreadPoolExecutor

from tests.support import fork_server
from tests.support.harness import DaemonTest, json_lines
from tests.support.launcher import SKEPCTL, run


class ForkServer(DaemonTest):
    def test_output_errors_and_exit_codes(self):
        self.assertTrue(fork_server.can_run(self.env))
        table = self.create("k int, s string")
        self.insert(table, [{"k": k, "s": "é\r" * 50} for k in range(5000)])  # more than a pipe holds
        (self.home / "script.sql").write_text("SELECT 1")
        for arguments, stdin in ((["read", table, "-o", "csv"], ""), (["sql"], "SELECT 'é'; SELECT missing"), (["", "x"], ""),
                                 (["sql", "-f", "script.sql"], ""), (["read", "d.missing"], "unread\n" * 100_000)):
            forked = self.try_ctl(*arguments, stdin=stdin)
            loaded = run([SKEPCTL, *arguments], input=stdin, env=self.env, cwd=self.home, close_fds=True)
            self.assertEqual(vars(forked), vars(loaded))

    def test_each_command_has_the_umask_of_its_time(self):
        self.ctl("status")
        self.addCleanup(os.umask, os.umask(0o077))
        self.ctl("sql", f"INSERT OVERWRITE LOCAL DIRECTORY '{self.home}/private' SELECT 1")
        self.assertEqual((self.home / "private").stat().st_mode & 0o777, 0o700)

    def test_threads_run_commands_side_by_side(self):
        tables = [self.create("k int") for _ in range(4)]
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda k: self.ctl("ingest", tables[k], stdin=json_lines([{"k": k}])), range(4)))
        self.assertEqual([self.read(table) for table in tables], [[{"k": k}] for k in range(4)])

    def test_a_command_that_does_not_end_is_killed(self):
        with self.assertRaises(subprocess.TimeoutExpired):
            fork_server.run([SKEPCTL, "status", "--watch"], "", self.env, self.home, timeout=0.2)
        self.ctl("status")
