"""What `skep.dbapi` has to know about a statement before it runs: whether it writes, and how to run it for many rows."""

import re
from collections.abc import Iterable, Iterator, Sequence

import pyarrow as pa

from skep._errors import InvalidArgumentError, invalid
from skep._sql import _parameter_row

# They keep a joined INSERT well within the limits on one statement.
_BATCH_CHARACTERS = 100_000
_BATCH_VALUE_BYTES = 16 << 20

# As in client/sql/syntax/text_scanner.cc and script.cc.
_QUOTE_OR_COMMENT = re.compile(
    r"""(?P<quote> '(?:[^'\\]|\\.)*+' | "(?:[^"\\]|\\.)*+" | `[^`]*` )
        | --[^\r\n]* | /\*.*?\*/ | (?<![^\r\n])[ \t\ufeff]*\#[^\r\n]*""",
    re.DOTALL | re.VERBOSE,
)
_PLAIN_INSERT = re.compile(
    r"""\s*INSERT\s+INTO\s+(?:TABLE\s+)?(?P<table>[\w.`]+)\s*(?:\((?P<columns>[\w`,\s]+)\)\s*)?
        \bVALUES\s*\(\s*\?(?:\s*,\s*\?)*\s*\)[\s;]*""",
    re.IGNORECASE | re.VERBOSE,
)
_INSERT_VALUES = re.compile(
    r"""\s*INSERT\s+INTO\s+(?:TABLE\s+)?[\w.`]+\s*(?:PARTITION\s*\([^()?]*\)\s*)?(?:\([\w`,\s]*\)\s*)?
        \bVALUES\s*(?P<row>\(.*\))[\s;]*""",
    re.DOTALL | re.IGNORECASE | re.VERBOSE,
)


class Statement:
    """The text of one statement.

    Attributes:
        code: The text with its quotes and comments emptied, but of the same length.
        keyword: The first word, in upper case.
        may_write: True for every statement that changes rows, and for a few queries that look like one.
        is_query: It begins as a query does.
        ends_transaction: It is a well-formed COMMIT or ROLLBACK.
    """

    def __init__(self, text: str) -> None:
        if not isinstance(text, str):
            raise invalid(f"give the statement as a string, not {type(text).__name__}", field="statement")
        self.text = text
        self.code = _QUOTE_OR_COMMENT.sub(_blank, text)
        start = re.match(r"[\s;(\ufeff]*([A-Za-z]++)(?!\$)", self.code)
        if start is None:
            raise invalid("the statement must begin with a keyword, such as SELECT", field="statement")
        self.keyword = start[1].upper()
        self.is_query = self.keyword in ("SELECT", "WITH", "FROM", "VALUES")
        if self.keyword in ("WITH", "FROM"):
            self.may_write = "${" in text or bool(re.search(r"(?i)\b(INSERT|UPDATE|DELETE|MERGE)\b", self.code))
        else:
            self.may_write = self.keyword in ("INSERT", "UPDATE", "DELETE", "MERGE", "TRUNCATE", "LOAD")
        self.ends_transaction = bool(re.fullmatch(r"(?i)\s*(COMMIT|ROLLBACK)(\s+(WORK|TRANSACTION))?[\s;]*", self.code))

    def plain_insert(self) -> tuple[str, list[str] | None, int] | None:
        """For an INSERT of one row of nothing but placeholders: its table, its list of columns, and the row's length."""
        match = _PLAIN_INSERT.fullmatch(self.code)
        if match is None or "${" in self.text:
            return None
        table, listed = (self.text[slice(*match.span(part))] for part in ("table", "columns"))
        columns = [name.strip().strip("`").lower() for name in listed.split(",")] if listed else None
        return table, columns, self.code.count("?")

    def for_each(self, parameter_sets: Iterable[Sequence[object]], first: int = 1) -> Iterator[tuple[str, pa.RecordBatch]]:
        """Yields statements with their parameters that together do what this one does for each set.

        Every statement writes a delta, so an INSERT INTO ... VALUES gets its row of placeholders many times.
        `first` is the number of the first set, for errors.
        """
        span = self._row_span()
        if span is None:
            yield from ((self.text, values) for values in converted(parameter_sets, first))
            return
        start, end = span
        head, row, width = self.text[:start], self.text[start:end], self.code.count("?")

        def joined(batch: list[pa.RecordBatch]) -> tuple[str, pa.RecordBatch]:
            columns = [column for values in batch for column in values.columns]
            return head + ",\n".join([row] * len(batch)), pa.record_batch(columns, names=[""] * len(columns))

        batch: list[pa.RecordBatch] = []
        size = 0
        for values in converted(parameter_sets, first, width):
            if batch and (len(batch) * len(row) >= _BATCH_CHARACTERS or size >= _BATCH_VALUE_BYTES):
                yield joined(batch)
                batch, size = [], 0
            batch.append(values)
            size += values.get_total_buffer_size()
        if batch:
            yield joined(batch)

    def _row_span(self) -> tuple[int, int] | None:
        """Finds the only row of an INSERT INTO ... VALUES, if that has all the placeholders and reads no table."""
        match = _INSERT_VALUES.fullmatch(self.code)
        if match is None or "${" in self.text or re.search(r"(?i)\b(SELECT|FROM)\b", self.code):
            return None
        depth = 0
        for character in match["row"][:-1]:
            depth += (character == "(") - (character == ")")
            if depth == 0:
                return None
        return match.span("row")


def _blank(match: re.Match[str]) -> str:
    """Empties a quote or comment, but keeps its length."""
    text = match[0]
    return text[0] + "_" * (len(text) - 2) + text[-1] if match["quote"] else " " * len(text)


def converted(parameter_sets: Iterable[Sequence[object]], first: int, width: int | None = None) -> Iterator[pa.RecordBatch]:
    for number, parameters in enumerate(parameter_sets, start=first):
        try:
            values = _parameter_row(parameters)
        except InvalidArgumentError as error:
            raise invalid(f"row {number}: {error}", field="parameters") from error
        if width is not None and len(parameters) != width:
            message = f"row {number}: give one parameter for each ?, which makes {width}, not {len(parameters)}"
            raise invalid(message, field="parameters")
        yield values
