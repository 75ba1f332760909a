"""Runs Transactions.java on the jars of the metastore recipe."""

import os
import subprocess
from pathlib import Path

HERE = Path(__file__).parent


def run_transactions(uri, table, *arguments, options=None):
    """Returns the number of commits and the seconds that they took."""
    subprocess.run([HERE.parent / "interop/servers.sh", "fetch", "metastore"], check=True)
    jars = Path(os.environ.get("SKEP_SERVER_CACHE", HERE.parents[1] / "build/deps/servers")) / "metastore"
    command = ["java", "-XX:+UseSerialGC", "--add-opens=java.base/java.net=ALL-UNNAMED",
               *(f"-D{name}={value}" for name, value in (options or {}).items()), "-cp",
               f"{jars}/hive/lib/*:{jars}/lib/*", f"{HERE}/Transactions.java", uri, *table.split("."), *map(str, arguments)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr[-4000:]
    commits, seconds = done.stdout.split()[-2:]
    return int(commits), float(seconds)
