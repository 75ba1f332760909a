"""Collects the licences of the libraries that come from conda-forge."""

import json
import re
import shutil
from pathlib import Path

HEADER_ONLY = {"cli11", "libboost-headers", "nlohmann_json", "tomlplusplus"}


def copy_licenses(prefix: Path, files: set[Path], target: Path) -> None:
    """Makes a directory for each package of the environment `prefix` that has one of `files`, and lists them in packages.txt."""
    lines = ["These libraries are conda-forge's builds. Each recipe names the source code.\n"]
    unclaimed = {str(file.relative_to(prefix.resolve())) for file in files}
    records = (json.loads(file.read_text()) for file in sorted(prefix.glob("conda-meta/*.json")))
    packages = {record["name"]: record for record in records}
    for name, package in packages.items():
        info = Path(package["extracted_package_dir"]) / "info"
        if name not in HEADER_ONLY and unclaimed.isdisjoint(package["files"]):
            continue
        unclaimed -= set(package["files"])
        if not info.exists():
            raise SystemExit(f"{info} is gone; remove {prefix} and run again")
        if "GCC-exception" in package["license"]:  # these packages have only the exception, and not the GPL itself
            shutil.copytree(info.parent / "share/licenses", target / name)
            shutil.copy(Path(packages["binutils"]["extracted_package_dir"]) / "info/licenses/COPYING3", target / name)
        elif package["license"] != "blessing":  # SQLite is in the public domain
            shutil.copytree(info / "licenses", target / name)
        for file in package["files"]:  # some have the full text, or that of the code they include, only among their documents
            if re.fullmatch(r"share/doc/[^/]+/LICEN[CS]E[^/]*", file):
                shutil.copy(prefix / file, target / name)
        lines.append(f"{name} {package['version']} ({package['build']}): {package['license']}")
    if unclaimed:
        raise SystemExit(f"no package has {sorted(unclaimed)}; remove {prefix} and run again")
    shutil.copy(Path(__file__).with_name("grpc_notices.txt"), target / "libgrpc/NOTICES")
    (target / "packages.txt").write_text("\n".join(lines) + "\n")
