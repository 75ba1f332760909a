#!/usr/bin/env python3
"""Fails if a file of a batch mentions a name that an earlier one declares in an anonymous namespace.

The compiler reports only a second definition. An overload, or a name that hides one of an outer namespace, would silently change
which function is called. Usage: check_batches.py SOURCE_ROOT BATCH...

The check relies on the project's style: declarations start in column 0, and names are CamelCase or kCamelCase.
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

NAME = r"k?[A-Z]\w*"
NOISE = re.compile(r'R"(\w*)\(.*?\)\1"|"(?:[^"\\\n]|\\.)*"|\'(?:[^\'\\\n]|\\.)\'|//(?! namespace)[^\n]*|/\*.*?\*/', re.DOTALL)
NOT_DECLARATIONS = re.compile(r"^(TEST|INSTANTIATE_|template |static_assert|using enum |#).*", re.MULTILINE)


def scan(path: Path) -> tuple[str, dict[str, str], set[str]]:
    """Returns the file's namespace, its local names with their lines, and the names that it mentions without qualification."""
    text = NOT_DECLARATIONS.sub("", NOISE.sub(" ", path.read_text(encoding="utf-8")))
    text = re.sub(rf"^MATCHER\w*\(({NAME})", r"auto \1(", text, flags=re.MULTILINE)
    local = "".join(re.findall(r"^namespace \{\n(.*?)^\}  // namespace$", text, re.MULTILINE | re.DOTALL))
    declared = re.findall(rf"^([A-Za-z][^\n({{=]*? ({NAME})(?: final)?(?: *[(\[{{=;]| : ).*)", local, re.MULTILINE)
    scope = re.search(r"^namespace ([\w:]+) \{", text, re.MULTILINE)
    mentioned = set(re.findall(rf"(?<![\w.])(?<!::)(?<!->){NAME}", text))
    return f"{scope[1]}::" if scope else "", {name: line for line, name in declared}, mentioned


def collisions(root: Path, batch: Path) -> Iterator[str]:
    owners: dict[str, list[tuple[str, str, str]]] = {}
    for file in re.findall(r'#include "(.*)"', batch.read_text(encoding="utf-8")):
        scope, declared, mentioned = scan(root / file)
        for name in sorted(mentioned & owners.keys()):
            for owner, its_scope, line in owners[name]:
                is_same_alias = line.startswith("using ") and declared.get(name) == line
                if scope.startswith(its_scope) and not is_same_alias:
                    yield f"{file}: {name} is also a local name of {owner}, which is in the same batch; rename one of them"
        for name, line in declared.items():
            owners.setdefault(name, []).append((file, scope, line))


if __name__ == "__main__":
    found = [line for batch in sys.argv[2:] for line in collisions(Path(sys.argv[1]), Path(batch))]
    sys.exit("\n".join(found) if found else 0)
