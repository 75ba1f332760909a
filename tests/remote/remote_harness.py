"""A daemon whose first warehouse root is remote."""

import os
import subprocess
from typing import Any
from unittest import mock

from harness import SKEPCTL, DaemonTest
from warehouses import Warehouse, environment_without_settings


class RemoteTest(DaemonTest):
    warehouse: Warehouse

    @classmethod
    def open_warehouse(cls) -> Warehouse:
        raise NotImplementedError

    @classmethod
    def setUpClass(cls) -> None:
        cls.warehouse = cls.open_warehouse()
        env = {**environment_without_settings(), **cls.warehouse.env}
        cls.enterClassContext(mock.patch.dict(os.environ, env, clear=True))
        super().setUpClass()

    @classmethod
    def skepd_command(cls) -> list[Any]:
        command = super().skepd_command()
        roots = command.index("--warehouse.roots") + 1
        command[roots] = f"{cls.warehouse.root},{command[roots]}"
        return command

    def uri(self, table: str) -> str:
        return f"{self.warehouse.root}/d.db/{table.split('.')[1]}"

    def entries(self, table: str, below: str = "") -> list[str]:
        return self.warehouse.names(self.uri(table) + below)

    def keys(self, table: str) -> list[int]:
        return sorted(row["k"] for row in self.read(table))

    def table_with(self, *keys: int) -> str:
        """A table with one delta for each key."""
        table = self.create("k int")
        for key in keys:
            self.insert(table, [{"k": key}])
        return table

    def large_input(self) -> str:
        """A CSV file of one column that takes more than two upload parts without compression."""
        path = self.home / "large.csv"
        if not path.exists():
            path.write_text("s\n" + "".join(f"{row:04}{'x' * 10_000}\n" for row in range(2200)))
        return str(path)

    def table_for_large_input(self) -> str:
        return self.create("s string", "--set", "orc.compress=NONE", "--set", "orc.stripe.size=4000000")

    def count(self, table: str) -> int:
        return int(self.ctl("sql", f"SELECT count(*) FROM {table}", "-o", "csv", "--no-headers"))

    def start_ctl(self, *args: str) -> subprocess.Popen[bytes]:
        process = self.enterContext(subprocess.Popen([SKEPCTL, *args], env=self.env, stdout=subprocess.DEVNULL))
        self.addCleanup(process.kill)
        return process
