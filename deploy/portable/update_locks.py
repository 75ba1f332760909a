#!/usr/bin/env python3
"""Resolves packages.toml into the lock files beside it. Needs micromamba."""

import json
import os
import subprocess
import tempfile
import tomllib
from pathlib import Path

HERE = Path(__file__).parent


def resolve(specs: list[str]) -> dict[str, str]:
    """Maps the exact specification of each package to its line in a lock file, in the order of installation."""
    with tempfile.TemporaryDirectory() as work:
        command = ["micromamba", "create", "--dry-run", "--json", "--no-rc", "-c", "conda-forge", "-p", f"{work}/env", *specs]
        done = subprocess.run(command, env=os.environ | {"CONDA_OVERRIDE_GLIBC": "2.28"}, stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode:
        raise SystemExit(done.stdout)
    return {"{name}=={version}={build}".format(**package): "{subdir}/{fn}#{sha256}".format(**package)
            for package in json.loads(done.stdout)["actions"]["LINK"]}


def main() -> None:
    lists = tomllib.loads((HERE / "packages.toml").read_text())
    both = resolve(lists["build"] + lists["tests"])
    names = {spec.partition("==")[0] for spec in resolve(lists["build"])}
    build = resolve([spec for spec in both if spec.partition("==")[0] in names])
    tests = {spec: line for spec, line in resolve([*build, *lists["tests"]]).items() if spec not in build}
    for name, packages in {"build": build, "tests": tests, "packaging": resolve(lists["packaging"])}.items():
        (HERE / f"{name}.lock").write_text("".join(f"{line}\n" for line in packages.values()))


if __name__ == "__main__":
    main()
