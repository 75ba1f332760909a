"""The workload of tests/generated/workload, while its daemons take the store from each other. README.md has the parameters."""

import faulthandler
import itertools
import os
import shutil
import tempfile
import threading
import time
import unittest
from functools import partial
from pathlib import Path

import grpc
from google.protobuf import message_factory
from hosts import HUB, Host, make_hub

from tests.support.daemon.secure_daemon import METHODS
from tests.support.failover.postgres_server import Postgres
from tests.support.launcher import PATIENCE, wait_for
from tests.support.workload.cluster import Cluster, Server
from tests.support.workload.model import Violation
from tests.support.workload.sql_client import Round
from tests.support.workload.workload import Workload

PORT = 7083
POSTGRES_PORTS = (5432, 5433)
TAKEOVERS_PER_ROUND = 5
ROUNDS_PER_PROMOTION = 5
FAULTS = ("kill", "kill", "pause", "pause", "cut off", "cut from PostgreSQL", "deaf to PostgreSQL", "handover")


class Group(Cluster):
    def __init__(self, home):
        super().__init__(home)
        make_hub()
        self.hosts = [Host(number) for number in range(3)]
        self.endpoint = ",".join(f"{host.address}:{PORT}" for host in self.hosts)
        self.primary = Postgres(HUB, port=POSTGRES_PORTS[0])
        self.add_replica(POSTGRES_PORTS[1])
        self.url = self.primary.url(self.replica)
        self.daemons = {}

    def add_replica(self, port):
        self.replica = Postgres(HUB, self.primary, port)
        self.primary.set("synchronous_standby_names", "*")
        self.primary.await_replica("sync")

    def promote(self):
        old, self.primary = self.primary, self.replica
        old.close()
        self.primary.promote()
        self.add_replica(old.port)
        self.journal.note("operator", "promoted the replica", "promotions")

    def settings(self, store):
        return super().settings(store) | {"server.listen": f"0.0.0.0:{PORT}", "store.url": self.url, "store.lease": "1s",
                                          "txn.timeout": "2s", "server.name": store.name, "auth.trusted": "10.83.0.0/24"}

    def start_daemon(self):
        """Starts those that are not running."""
        for host in self.hosts:
            if host in self.daemons and self.daemons[host].is_running():
                continue
            (self.store / host.name).mkdir(exist_ok=True)
            command = [*host.prefix.split(), *self.skepd(self.store / host.name)]
            daemon = self.daemons[host] = Server(self.journal, "daemon", host.name, command, self.home / f"{host.name}.log")
            self.add(daemon)
            daemon.ready.wait(PATIENCE)

    def close(self):
        super().close()
        self.primary.close()
        self.replica.close()


def call(channel, name, **fields):
    """Returns the reply, or None."""
    method = METHODS[name]
    request, reply = map(message_factory.GetMessageClass, (method.input_type, method.output_type))
    stub = channel.unary_unary(f"/{method.containing_service.full_name}/{name}", request.SerializeToString, reply.FromString)
    try:
        return stub(request(**fields), timeout=3)
    except grpc.RpcError:
        return None


class Witness:
    """Calls every daemon directly: none may answer after its successor has, and no id may be given twice."""

    def __init__(self, group, finished):
        self.group, self.finished = group, finished
        self.lock = threading.Lock()
        self.epoch, self.active = 0, group.hosts[0]
        self.hosts_by_epoch, self.ids = {}, set()
        for host in group.hosts:
            group.journal.spawn(partial(self.watch, host))

    def watch(self, host):
        while not self.finished.wait(0.05):
            with grpc.insecure_channel(f"{host.address}:{PORT}", [("grpc.use_local_subchannel_pool", 1)]) as channel:
                while not self.finished.wait(0.05) and self.check_epoch(host, channel):
                    self.take_ids(channel)

    def check_epoch(self, host, channel):
        known = self.epoch
        if (reply := call(channel, "FindActive")) is None:
            return False
        with self.lock:
            if reply.epoch < known or self.hosts_by_epoch.setdefault(reply.epoch, host) != host:
                raise Violation(f"{host.name} answered in epoch {reply.epoch}, after epoch {known} had begun")
            if reply.epoch > self.epoch:
                self.epoch, self.active = reply.epoch, host
        return True

    def take_ids(self, channel):
        if (opened := call(channel, "OpenTransactions", count=1, user="witness", host="hub")) is None:
            return
        txn = opened.first_txn_id
        self.note_id("transaction", txn)
        if allocated := call(channel, "AllocateWriteIds", table={"database": "default", "table": "witness"}, txn_ids=[txn]):
            self.note_id("write", allocated.allocations[0].write_id)
        call(channel, "CommitTransaction", txn_id=txn)

    def note_id(self, kind, number):
        with self.lock:
            if (kind, number) in self.ids:
                raise Violation(f"{kind} id {number} was given twice")
            self.ids.add((kind, number))
            self.group.journal.counts[f"{kind} ids"] += 1


class FailoverWorkload(Workload):
    cluster: Group

    def run(self, takeovers):
        self.cluster.start_daemon()
        self.witness = Witness(self.cluster, self.finished)
        wait_for(lambda: self.cluster.try_ctl("sql", "CREATE TABLE IF NOT EXISTS witness (k int)").returncode == 0, "a table")
        workers = self.journal.spawn(self.harass_workers)
        self.audit(Round())
        for number in itertools.count():
            if self.journal.counts["takeovers"] >= takeovers:
                break
            current = Round()
            threads = [self.journal.spawn(partial(client.run, current, False)) for client in self.clients]
            for _ in range(TAKEOVERS_PER_ROUND):
                self.force_takeover()
            if number % ROUNDS_PER_PROMOTION == 0:
                if self.random.random() < 0.5:
                    self.cluster.daemons[self.witness.active].kill()
                self.cluster.promote()
                self.cluster.start_daemon()
            current.over.set()
            self.join(threads)
            self.audit(current)
        self.finished.set()
        self.join([workers])
        self.compact_everything()

    def force_takeover(self):
        time.sleep(self.random.uniform(0.1, 0.8))
        host, epoch = self.witness.active, self.witness.epoch
        daemon, fault = self.cluster.daemons[host], self.random.choice(FAULTS)
        event = self.random.choice(["compaction.start", "compaction.merged", "clean.delete", "purge.delete"])
        daemon.wait_for_line(event, self.random.uniform(0, 0.5))
        postgres = "tcp {} {{ {},{} }}"
        if fault == "kill":
            daemon.kill()
        elif fault == "pause":
            daemon.stop()
        elif fault == "cut off":
            host.drop("input")
            host.drop("output")
        elif fault == "cut from PostgreSQL":
            host.drop("output", postgres.format("dport", *POSTGRES_PORTS))
        elif fault == "deaf to PostgreSQL":
            host.drop("input", postgres.format("sport", *POSTGRES_PORTS))
        elif self.cluster.try_ctl("handover").returncode != 0:
            return
        wait_for(lambda: self.journal.failures or self.witness.epoch > epoch, f"a takeover after: {fault}")
        self.raise_failures()
        self.journal.note(host.name, fault, "planned handovers" if fault == "handover" else "takeovers")
        time.sleep(self.random.uniform(0, 0.3))
        host.heal()
        if fault == "pause":
            daemon.resume()
        self.cluster.start_daemon()


class WorkloadTest(unittest.TestCase):
    def test_no_row_is_lost_and_no_two_daemons_answer(self):
        seed = int(os.environ.get("SKEP_WORKLOAD_SEED", "1"))
        home = Path(tempfile.mkdtemp(prefix="skep-workload-")).resolve()
        workload, start = FailoverWorkload(Group(home), seed), time.monotonic()
        journal = workload.journal
        self.addCleanup(journal.file.close)
        try:
            workload.run(int(os.environ.get("SKEP_WORKLOAD_TAKEOVERS", "300")))
        except Exception as error:
            faulthandler.dump_traceback()
            error.add_note(f"Seed {seed}. The history, logs and tables are in {home}.")
            raise
        finally:
            workload.finished.set()
            workload.close()
            print(f"{time.monotonic() - start:.0f} s:", ", ".join(f"{count} {name}" for name, count in sorted(journal.counts.items())))
        for name in ("commits", "reads", "compactions", "promotions", "write ids"):
            self.assertGreater(journal.counts[name], 0, name)
        shutil.rmtree(home)
