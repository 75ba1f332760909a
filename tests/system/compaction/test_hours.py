"""The hours and the budget of a pool, in the real programs. tests/server/duties/pools_test.cc moves the clock."""

import json

from tests.support.daemon.pool_limits import ALL_DAY, STANDSTILL, later_hours, reload_with
from tests.support.harness import SKEPD, DaemonTest, run, wait_for


class PoolTest(DaemonTest):
    quick_settings = ("--store.reserve", "1MiB", "--initiator.interval", "100ms", "--cleaner.interval", "50ms",
                      "--compactor.delta-num-threshold", "2")

    @classmethod
    def skepd_command(cls):
        (cls.home / "skepd.toml").touch()
        return [*super().skepd_command(), "--config", cls.home / "skepd.toml"]

    def configure(self, **settings):
        reload_with(self.daemon, self.home / "skepd.toml", **settings)

    def states(self, table):
        text = self.ctl("show", "compactions", table, "--json")
        return [state for state in ("INITIATED", "WORKING", "CANCELLED", "SUCCEEDED") if f"STATE_{state}" in text]

    def await_states(self, table, *states):
        wait_for(lambda: self.states(table) == list(states), f"{states} for {table}")

    def due_table(self, state):
        """Too large to be compacted within a test at the rate STANDSTILL."""
        table = self.create("k int, v string")
        self.rows = [{"k": k, "v": f"{k * 0x9E3779B97F4A7C15 % 2**64:x}"} for k in range(60_000)]
        for first in range(3):
            self.insert(table, self.rows[first::3])
        self.await_states(table, state)
        return table


class Limits:
    """The same, wherever the worker runs."""

    def test_a_reload_opens_the_hours(self):
        hours, start = later_hours()
        self.configure(hours=[hours])
        table = self.due_table("INITIATED")
        self.assertIn(f"waits for its pool's hours, which begin at {start}", self.ctl("explain", "compaction", table, "--json"))
        other = self.create("k int")
        self.ctl("sql", f"INSERT INTO {other} VALUES (1); INSERT INTO {other} VALUES (2)")
        self.compact(other, "major")
        self.assertEqual(self.states(table), ["INITIATED"])
        self.configure(hours=[hours, f"default={ALL_DAY}"], budget=["20MiB"])
        self.await_states(table, "SUCCEEDED")
        self.assert_rows(table, self.rows)

    def test_a_request_for_the_same_table_goes_ahead(self):
        self.configure(hours=[later_hours()[0]], budget=[STANDSTILL])
        table = self.due_table("INITIATED")
        self.compact(table, "major")
        self.assertEqual(self.states(table), ["CANCELLED", "SUCCEEDED"])

    def test_an_erasure_goes_ahead(self):
        self.configure(hours=[later_hours()[0]], budget=[STANDSTILL])
        table = self.due_table("INITIATED")
        self.ctl("sql", f"DELETE FROM {table} WHERE k = 7")
        self.ctl("set", "properties", table, "skep.erase.within=2s")
        wait_for(lambda: all(name.startswith("base_") for name in self.data_files(self.location(table))), "the erasure")

    def test_slow_work_is_hurried_for_a_request_that_needs_its_worker(self):
        self.configure(budget=[STANDSTILL])
        other = self.create("k int")
        self.ctl("sql", f"INSERT INTO {other} VALUES (1); INSERT INTO {other} VALUES (2)")
        table = self.due_table("WORKING")
        self.compact(other, "major")
        self.await_states(table, "SUCCEEDED")
        self.assert_rows(table, self.rows)

    def test_slow_work_gives_way_to_a_drop(self):
        self.configure(budget=[STANDSTILL])
        self.ctl("sql", f"DROP TABLE {self.due_table('WORKING')}")

    def test_a_reload_lifts_the_budget_of_running_work(self):
        self.configure(budget=[STANDSTILL])
        table = self.due_table("WORKING")
        self.configure()
        self.await_states(table, "SUCCEEDED")


class InTheDaemon(Limits, PoolTest):
    daemon_options = ("--compactor.workers", "1")


class InASeparateWorker(Limits, PoolTest):
    daemon_options = ("--compactor.workers", "0")

    def setUp(self):
        self.start_remote_worker("--compactor.workers", "1")


class Settings(DaemonTest):
    def test_mistakes_are_refused_with_an_example(self):
        for flag, wrong, right, advice in (
                ("--compactor.hours", "22:00-06:00", "22:00-06:00 UTC", '"22:00-06:00 Europe/Berlin"'),
                ("--compactor.hours", "a=22:00-06:00 Europe/Berlim", "a=22:00-06:00 Europe/Berlin", "tz database"),
                ("--compactor.budget", "50", "50MiB", '"50MiB"'),
                ("--compactor.budget", "a=1MiB,A=2MiB", "a=1MiB,b=2MiB", "only once for each pool")):
            refused = run([*self.skepd_command(), flag, wrong, "--check-config"])
            self.assertEqual(refused.returncode, 64)
            self.assertIn(advice, refused.stderr)
            shown = run([*self.skepd_command(), flag, right, "--print-config=json"])
            self.assertEqual(json.loads(shown.stdout)[flag[2:]]["value"], right.split(","))

    def test_a_worker_points_to_its_server(self):
        refused = run([SKEPD, "worker", "--server", self.env["SKEP_ENDPOINT"], "--compactor.budget", "1MiB"])
        self.assertEqual(refused.returncode, 64)
        self.assertIn("set it on the server", refused.stderr)
