"""A daemon that serves its status page and metrics on a free loopback port."""

import re
import urllib.request

from tests.support.harness import wait_for
from tests.support.sql.sql_harness import SqlTest

MARKUP = "<img><b>&amp;"


def without_cell_attributes(page):
    return re.sub(r"<td [^>]*>", "<td>", page)


class MonitorTest(SqlTest):
    daemon_options: tuple = ("--monitor.listen", "127.0.0.1:0", "--monitor.interval", "20ms", "--log.level", "debug")

    def log(self):
        return (self.home / "log").read_text()

    def url(self):
        return re.findall(r"http://127.0.0.1:\d+", self.log())[-1]

    def get(self, path):
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(self.url() + path) as response:
            return without_cell_attributes(response.read().decode())

    def metrics(self):
        samples = (line.rpartition(" ") for line in self.get("/metrics").splitlines() if not line.startswith("#"))
        return {name: float(value) for name, _, value in samples}

    def make_wait_chain(self):
        """Three sessions, each waiting for the one before, and a partition with markup in its name."""
        self.sql("CREATE TABLE a (k int); CREATE TABLE b (k int); INSERT INTO a VALUES (1); INSERT INTO b VALUES (1);"
                 f"CREATE TABLE p (k int) PARTITIONED BY (s string); INSERT INTO p VALUES (1, '{MARKUP}')")
        first = self.start()
        self.send(first, "BEGIN; UPDATE a SET k = 2")
        second = self.start()
        self.send(second, "BEGIN; UPDATE b SET k = 2")
        second.stdin.write("UPDATE a SET k = 3; ROLLBACK;\n")
        second.stdin.flush()
        self.wait_for_waiter()
        self.start("UPDATE b SET k = 3")
        wait_for(lambda: self.metrics()['skep_locks{state="waiting"}'] == 2, "two waiting locks")
        wait_for(lambda: f"{self.database}.p/s=" in self.get("/"), "the count of deltas")
        return first
