"""Trino with the Thrift addresses of two daemons."""

import signal

from tests.support.failover.group import GroupTest
from tests.support.harness import wait_for
from tests.support.hive.metastore_servers import running
from tests.support.hive.trino_client import run_statement
from tests.support.ports import free_port


class TrinoFailover(GroupTest):
    def test_statements_after_a_kill_and_a_handover(self):
        for daemon in self.daemons:
            daemon.settings["thrift.listen"] = free_port()
        self.start()
        uris = ",".join(f"thrift://127.0.0.1:{daemon.settings['thrift.listen']}" for daemon in self.daemons)
        url = self.enterContext(running("trino", env={"SKEP_TRINO_METASTORE": uris}))["SKEP_TEST_TRINO"]
        run_statement(url, "INSERT INTO default.t VALUES 2")
        self.ctl("handover")
        run_statement(url, "INSERT INTO default.t VALUES 3")
        wait_for(lambda: any(daemon.is_standby() for daemon in self.daemons), "a standby")
        next(daemon for daemon in self.daemons if daemon.is_active()).stop(signal.SIGKILL)
        run_statement(url, "UPDATE default.t SET k = k * 10")
        self.assertEqual(run_statement(url, "SELECT k FROM default.t ORDER BY k"), [[10], [20], [30]])
        self.assertEqual(self.rows(), [10, 20, 30])
