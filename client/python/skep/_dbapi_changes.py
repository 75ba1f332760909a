"""Many runs of an UPDATE or DELETE that finds its rows by a key, as a few MERGE statements.

Runs with different keys concern different rows, so their order does not matter. Each becomes a WHEN clause with its own
text and parameters, and so converts and computes as it would alone.
"""

import itertools
import re
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator

import pyarrow as pa

from skep._dbapi_statement import Statement

_RUNS_SORTED = 10_000
_CLAUSE_CHARACTERS = 20_000  # of one MERGE, in which each clause also costs one for each column

_CHANGE = re.compile(
    r"""\s*(?P<verb>UPDATE|DELETE\s+FROM)\s+(?P<target>(?P<table>[\w.`]++)(?:\s+(?:AS\s+)?(?!SET\b|WHERE\b)(?P<alias>[\w`]+))?)
        (?:\s+SET\b(?P<set>.*?)|\s+)\bWHERE\b(?P<where>.*?)[\s;]*""",
    re.DOTALL | re.IGNORECASE | re.VERBOSE,
)
_TERM = re.compile(
    r"""\s*(?P<term>(?P<name>[\w.`]++)\s*(?:(?P<key>=\s*\?)|[<>=!]+\s*(?:\?|'_*'|-?[\w.`]++)|IS\s+(?:NOT\s+)?NULL\b))\s*(?:AND\b|\Z)""",
    re.IGNORECASE,
)
# For these parameters, values that differ in Python differ in SQL.
_KEY_TYPES = {
    **dict.fromkeys(("tinyint", "smallint", "int", "bigint"), (pa.int32(), pa.int64())),
    **dict.fromkeys(("string", "varchar"), (pa.string(),)),
    "date": (pa.date32(),),
}


def merged(statement: Statement, runs: Iterator[pa.RecordBatch], types_of: Callable[[str], dict[str, str]]) -> Iterator[tuple[str, pa.RecordBatch]]:
    """Yields statements with their parameters that do what `statement` does for each of `runs`."""
    text, code = statement.text, statement.code
    # An error in the statement is reported at its own text.
    yield from ((text, run) for run in itertools.islice(runs, 1))
    change = _CHANGE.fullmatch(code)
    terms = list(_TERM.finditer(code, *change.span("where"))) if change else []
    if (not change or "".join(term[0] for term in terms) != change["where"] or "${" in text
            or re.search(r"(?i)\b(SELECT|FROM|RAND)\b|[(,.]\s*\*", change["set"] or "") or re.search(r"(?i)\brand`", text)):
        yield from ((text, run) for run in runs)
        return

    def name(span: tuple[int, int]) -> str:
        return text[slice(*span)].replace("`", "").lower()

    def part(match: re.Match[str], group: str) -> str:
        return text[slice(*match.span(group))]

    assigned = {name(match.span(1)) for match in re.finditer(r"([\w`]+)\s*=", code[: change.start("where")])}
    qualifier = name(change.span("alias" if change["alias"] else "table")).rpartition(".")[2]
    fixed = [part(term, "term") for term in terms if "?" not in term[0]]
    clause = f"\nWHEN MATCHED AND {part(change, 'where')}\nTHEN " + (f"UPDATE SET {part(change, 'set')}" if change["set"] else "DELETE")
    width, set_width = code.count("?"), (change["set"] or "").count("?")
    types: dict[str, str] = {}
    while chunk := list(itertools.islice(runs, _RUNS_SORTED)):
        types = types or types_of(part(change, "table"))
        keys = {}  # the names of columns, by the index of their parameter
        for term in terms:
            column, index = name(term.span("name")), code.count("?", 0, term.start())
            column = column if qualifier in types else column.removeprefix(f"{qualifier}.")
            allowed = _KEY_TYPES.get(types.get(column, "").partition("(")[0], ())
            if term["key"] and column not in assigned and all(run.num_columns == width and run[index].type in allowed for run in chunk):
                keys[index] = part(term, "name")
        for group in _independent(chunk, list(keys), max(1, _CLAUSE_CHARACTERS // (len(clause) + len(types)))):
            if len(group) == 1:
                yield text, group[0]
                continue
            lists = [f"{column} IN ({', '.join('?' * len(group))})" for column in keys.values()]
            values = [run[index] for index in keys for run in group]
            values += [value for run in group for value in run.columns[set_width:] + run.columns[:set_width]]
            head = f"MERGE INTO {part(change, 'target')} USING (SELECT 1 AS `#`) `#` ON {' AND '.join(lists + fixed)}"
            yield head + clause * len(group), pa.record_batch(values, names=[""] * len(values))


def _independent(runs: list[pa.RecordBatch], keys: list[int], most: int) -> Iterator[list[pa.RecordBatch]]:
    """Yields groups in which no key occurs twice. The runs with one key keep their order."""
    rounds = defaultdict(list)
    seen: Counter[tuple[object, ...]] = Counter()
    for run in runs:
        key = tuple(run[index][0].as_py() for index in keys)
        seen[key] += 1
        rounds[seen[key]].append(run)
    for group in rounds.values():
        yield from (group[start : start + most] for start in range(0, len(group), most))
