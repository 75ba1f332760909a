"""The pages of SQL's types and functions. Their examples are in sql_examples.toml, and the results come from running them."""

import os
import re
import subprocess
import tempfile
import tomllib
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from markdown_text import table

EXAMPLES = Path(__file__).with_name("sql_examples.toml")
TYPE_PARSER = Path(__file__).resolve().parents[2] / "storage/model/hive_type.cc"
ROWS = "WITH t AS (SELECT stack(3, 1, 10, 2, 10, 3, 40) AS (x, y))"
END = "end of the result"

TYPES_INTRODUCTION = """\
A column can have any of these types. For the types `text`, `bytea` and `datetime` of other databases, write `string`, `binary` and
`timestamp`. [Some formats](file-formats.md#what-each-format-can-store) cannot store every type, and [Python](python.md#values) says
which values of a DataFrame each type accepts."""
FUNCTIONS_INTRODUCTION = """\
These are the functions of [Skep's SQL](sql.md), as `SHOW FUNCTIONS` lists them. They take the arguments of Hive's functions, and
[SQL dialect](sql-dialect.md) says which of Hive's are missing. Functions that share a row are synonyms or close relatives. Long fractions
are rounded here, and a semicolon separates the rows of a result."""


@dataclass(frozen=True)
class Call:
    names: list[str]
    text: str
    description: str  # of a result that varies


def parse_call(line: str) -> Call:
    names, _, rest = line.rpartition(" => ")
    text, _, description = rest.partition(" -> ")
    return Call(names.split() or [text.partition("(")[0]], text, description)


def run(skepctl: str, skepd: str, statements: list[str]) -> dict[str, list[str]]:
    """Returns the rows of each statement, as Hive's CLI would print them."""
    script = "".join(f"{statement};\nSELECT '{END}';\n" for statement in statements)
    path = f"{Path(skepd).absolute().parent}{os.pathsep}{os.environ['PATH']}"
    with tempfile.TemporaryDirectory(prefix="skep-") as lake:
        done = subprocess.run([skepctl, "-e", lake, "sql", "-o", "hive", "-f", "-"], input=script, env={**os.environ, "PATH": path},
                              capture_output=True, encoding="utf-8", check=False)
    *results, _ = done.stdout.split(f"{END}\n")
    if done.returncode:
        raise ValueError(f"{statements[len(results)]}\n{done.stderr}")
    return {statement: rows.splitlines() for statement, rows in zip(statements, results, strict=True)}


def shown(rows: list[str]) -> str:
    """The last digits of a double vary with the machine, so they are left out."""
    text = re.sub(r"\d+\.\d{7,}", lambda number: str(round(float(number[0]), 4)), "; ".join(rows))
    return "`" + text.replace("\t", ", ") + "`"


def check_complete(listed: Iterable[str], known: Iterable[str]) -> None:
    if different := sorted(set(listed) ^ set(known)):
        raise ValueError(f"add to {EXAMPLES.name}, or remove from it: {' '.join(different)}")


def types_page(types: list[list[str]], results: dict[str, list[str]]) -> list[str]:
    known = re.findall(r'(?:Primitive\{|word == )"(\w+)"', TYPE_PARSER.read_text(encoding="utf-8"))
    check_complete((name for names, *_ in types for name in re.findall(r"`(\w+)", names)), known)
    rows = ([names, holds, value and f"`{value}`", value and shown(results[f"SELECT {value}"])] for names, holds, value in types)
    return ["# Column types", TYPES_INTRODUCTION, table(["Type", "Holds", "Example", "Result"], rows)]


def sql_pages(skepctl: str, skepd: str) -> tuple[list[str], list[str]]:
    """Returns the blocks of the page of types, and of that of functions."""
    examples = tomllib.loads(EXAMPLES.read_text(encoding="utf-8"))
    groups = []
    for group in examples["functions"]:
        query = f"{ROWS} {group['query']}" if "query" in group else "SELECT {}"
        groups.append((group, {query.format(call.text): call for call in map(parse_call, group["calls"].splitlines())}))
    values = [f"SELECT {value}" for *_, value in examples["types"] if value]
    results = run(skepctl, skepd, ["SHOW FUNCTIONS", *values, *(query for _, calls in groups for query in calls)])
    check_complete((name for _, calls in groups for call in calls.values() for name in call.names), results["SHOW FUNCTIONS"])

    functions = ["# SQL functions", FUNCTIONS_INTRODUCTION]
    for group, calls in groups:
        rows = ([", ".join(f"`{name}`" for name in call.names), f"`{call.text}`", call.description or shown(results[query])]
                for query, call in calls.items())
        functions += filter(None, [f"## {group['title']}", group.get("note"), table(["Function", "Example", "Result"], rows)])
    return types_page(examples["types"], results), functions
