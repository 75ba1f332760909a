"""The hours and the budget of the worker for Hive 4's metastore."""

from tests.support.daemon.pool_limits import ALL_DAY, later_hours, reload_with
from tests.support.hive.metastore_harness import READY, ROWS, MetastoreTest


class Hours(MetastoreTest):
    def test_only_a_manual_request_runs_until_a_reload_opens_them(self) -> None:
        directory = self.filled()
        self.filled("urgent")
        self.request(initiatorId="host-42")
        self.request("urgent", initiatorId="host-manual")
        config = self.file(f'compactor.hours = ["{later_hours()[0]}"]', ".toml")
        worker = self.start_worker("--config", config)
        self.wait_for_states(READY, name="urgent")
        self.wait_for_passes("show_compact")
        self.assertEqual([(e.state, e.initiatorId) for e in self.entries()], [("refused", "host-42"), ("initiated", "host-42")])
        reload_with(worker, config, hours=[ALL_DAY], budget=["1MiB"])
        self.wait_for_states("refused", READY)
        self.assert_dump(directory, ROWS)

    def test_the_initiator_leaves_room_for_a_manual_request(self) -> None:
        self.filled()
        config = self.file(f'compactor.hours = ["{later_hours()[0]}"]', ".toml")
        worker = self.start_worker("--config", config, "--initiator", "--compactor.delta-num-threshold", 2)
        self.wait_for_passes("get_all_databases")
        self.assertEqual(self.entries(), [])
        reload_with(worker, config)
        self.wait_for_states(READY)


class Budget(MetastoreTest):
    def test_a_manual_request_passes_slow_work(self) -> None:
        for name in "t", "next", "urgent":
            self.filled(name)
        self.request(initiatorId="host-42")
        self.request("next", initiatorId="host-42")
        self.start_worker("--compactor.budget", "1KiB")
        self.wait_for_log("compaction.start")
        self.request("urgent", initiatorId="host-manual")
        self.wait_for_states(READY, name="urgent")
        self.assertEqual([e.state for e in self.entries()], [READY])
        self.assertEqual(self.entries("next")[0].state, "refused")
