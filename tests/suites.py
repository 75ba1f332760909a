#!/usr/bin/env python3
"""Chooses suites and programs for tests/run.sh.

  suites.py files BUILD_DIR CTEST-OPTION...   prints the files of the build that the chosen suites need
  suites.py affected BUILD_DIR                prints the suites that a change of the files on the standard input can affect
"""

import functools
import json
import os
import re
import subprocess
import sys
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
# They only read the source tree, and take seconds.
ALWAYS = re.compile(r"layering.*|docs_(names|rules|links|length)")
# A test of the real programs reaches these modules only through a command, a setting or a package with this word.
KEYWORDS = {
    "client/iceberg": "iceberg",
    "client/kafka": "kafka",
    "client/metastore": "metastore|thrift|assess",
    "client/python": r"(import|from) skep\b|SKEP_PYTHON_PACKAGE|client/python",
    "client/spark": "spark",
    "server/discovery": "thrift",
    "server/metastore": "metastore",
    "server/thrift": "thrift",
}


@dataclass
class Suite:
    name: str
    command: list[str]
    directory: Path
    files: list[str]
    labels: list[str]


def suites_of(build: Path, options: Iterable[str] = ()) -> list[Suite]:
    listing = subprocess.run(["ctest", "--test-dir", build, "--show-only=json-v1", *options], capture_output=True, check=True)
    suites = []
    for test in json.loads(listing.stdout)["tests"]:
        properties = {one["name"]: one["value"] for one in test.get("properties", [])}
        suites.append(Suite(test["name"], test.get("command", []), Path(properties.get("WORKING_DIRECTORY", ROOT)),
                            properties.get("REQUIRED_FILES", []), properties.get("LABELS", [])))
    return suites


@functools.cache
def text_of(file: Path) -> str:
    return file.read_text(encoding="utf-8", errors="replace")


@functools.cache
def uses(file: Path) -> set[Path]:
    """The files that this one includes or imports."""
    if file.suffix == ".py":
        modules = re.findall(r"^\s*(?:from|import) ([\w.]+)(?: import \(?([\w, ]+))?", text_of(file), re.MULTILINE)
        names = [f"{module}{part}".replace(".", "/") + ".py" for module, parts in modules
                 for part in ["", *(f".{one.strip()}" for one in parts.split(","))]]
        paths = [parent / name for name in names for parent in (ROOT, file.parent)]
    else:
        names = re.findall(r'^#include "(.*)"', text_of(file), re.MULTILINE)
        paths = [parent / name for name in names for parent in (ROOT, ROOT / "client/include")]
    return set(filter(Path.is_file, paths))


def closure(files: Iterable[Path]) -> set[Path]:
    found, pending = set(), list(files)
    while pending:
        if (file := pending.pop()) not in found:
            found.add(file)
            pending += uses(file)
    return found


@functools.cache
def reachable_modules() -> dict[str, set[str]]:
    """Each module with those that it may call, itself included."""
    lines = [line.split(":") for line in text_of(ROOT / "tests/release/layering/rules.txt").splitlines() if line[0] != "#"]
    reach = {module: {module, "storage/base", "storage/model", *allowed.split()} for module, allowed in lines}
    reach["client/include"] |= {"client/sql"}  # its functions are defined there and below
    for middle, beyond in reach.items():
        for modules in reach.values():
            if middle in modules:
                modules |= beyond
    return reach


def module_of(file: Path) -> str | None:
    modules = [*reachable_modules(), *KEYWORDS]
    return max((module for module in modules if file.is_relative_to(ROOT / module)), key=len, default=None)


def sources_of(suite: Suite, build: Path) -> set[Path]:
    """The suite's own files, and all that they include or import."""
    programs = [Path(file).name for file in suite.files if Path(file).is_relative_to(build / "tests")]
    batches = [batch for program in programs for batch in build.glob(f"batches/{program}.*")]
    modules = [suite.directory / (word.split(".")[0] + ".py") for word in suite.command if word.startswith("test_")]
    scripts = [path for word in suite.command if (path := Path(word)).is_relative_to(ROOT / "tests")]
    return closure(filter(Path.is_file, batches + modules + scripts))


def can_affect(file: Path, suite: Suite, sources: set[Path]) -> bool:
    if file in sources or (file.suffix == ".cc" and file.with_suffix(".h") in sources):
        return True
    if file.suffix == ".md" or file.is_relative_to(ROOT / "docs") or file.is_relative_to(ROOT / "deploy/manual"):
        return suite.name.startswith("docs_") or suite.name == "compat_names"
    if file.name == "CMakeLists.txt":
        return True
    if module := module_of(file):
        if "e2e" not in suite.labels:
            called = {other for source in sources for other in reachable_modules().get(module_of(source) or "", ())}
            return module in called
        word = KEYWORDS.get(module, "")
        return any(re.search(word, text_of(source), re.IGNORECASE) for source in sources)
    if not file.is_relative_to(ROOT / "tests"):
        return True  # the build and the protos
    if file.suffix in (".py", ".h") or file.name.endswith("_test.cc"):
        return False  # the suite would have imported or included it
    # A source of a library for tests, a script or data. It belongs to the suites that use its folder.
    folder = ROOT.joinpath(*file.parent.relative_to(ROOT).parts[:3])
    return folder.name == "programs" or any(source.is_relative_to(folder) for source in sources)


def affected(build: Path, changed: list[Path]) -> list[str]:
    names = []
    for suite in suites_of(build, ["-LE", "slow|interop"]):
        sources = sources_of(suite, build)
        if ALWAYS.fullmatch(suite.name) or any(can_affect(file, suite, sources) for file in changed):
            names.append(suite.name)
    return names


def main() -> None:
    if len(sys.argv) < 3 or sys.argv[1] not in ("files", "affected"):
        sys.exit(__doc__)
    build = Path(sys.argv[2]).resolve()
    if sys.argv[1] == "files":
        lines = sorted({os.path.relpath(file, build) for suite in suites_of(build, sys.argv[3:]) for file in suite.files})
    else:
        lines = affected(build, [ROOT / name for name in sys.stdin.read().splitlines()])
    sys.stdout.writelines(f"{line}\n" for line in lines)


if __name__ == "__main__":
    main()
