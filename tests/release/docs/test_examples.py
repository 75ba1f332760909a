"""Runs the examples of the manual's pages, and compares their results with the page.

A page's examples run in order, in an empty directory whose local warehouse `lake` is SKEP_ENDPOINT, or else beside the daemon that
situations.py gives the page. A `console` block is a transcript, as in tests/support/transcript.py. The commands of an `sh` block must succeed,
whatever they print. A `toml` block must be a valid configuration of the daemon.

A `sql` block is a script for `skepctl sql`, and the `python` blocks of a page are one program. What such a block prints
must be in a `text` block right after it. A comment on the line before a block changes how it is treated:

    <!-- test: not run, REASON -->   it is left out
    <!-- test: fails -->             its commands, or its script, must end with an error
"""

import contextlib
import io
import os
import re
import tempfile
import unittest
import warnings
from dataclasses import dataclass
from pathlib import Path
from unittest import mock

import skep
from situations import HOST, SITUATIONS, as_shown, confirmed, on_host

from tests.support.paths import ROOT
from tests.support.transcript import BLOCK, NOT_COMMANDS, STEP, Shell, matches

PAGES = ["tables", "ingest", "export", "sql", "python", "concurrency", "sql-statements", "table-properties", "file-formats",
         "history", "clustering", *SITUATIONS]
# The pages whose examples are not run here, and why.
OTHER_PAGES = {
    "test_walkthrough.py runs them": ["getting-started", "tutorial"],
    "test_references.py generates them": ["commands", "python-reference"],
    "they build or install Skep, or measure it": ["install", "container", "clients", "benchmarks"],
    "they need another server": ["spark", "dbt", "kafka", "change-data-capture", "live-hive", "hive-metastore", "failover", "storage"],
}
CHECK_CONFIG = ("command skepd --config example.toml --store.path /var/lib/skep/example.db --warehouse.roots /warehouse "
                "--check-config")


@dataclass(frozen=True)
class Example:
    place: str
    language: str
    code: str
    output: str | None
    fails: bool


def examples_of(page):
    text = page.read_text(encoding="utf-8")
    blocks = list(BLOCK.finditer(text))
    for block, following in zip(blocks, [*blocks[1:], None], strict=True):
        mark, language, body = block.groups("")
        line = text.count("\n", 0, block.start(3))
        place = f"{page.name}:{line}"
        if mark.startswith("not run, ") or (language in {"json", "yaml", *NOT_COMMANDS} - {"toml"} and not mark):
            continue
        if (mark, language) == ("", "toml"):
            yield Example(place, language, body, None, False)
        elif mark in ("", "fails") and language == "sh":
            yield from (Example(place, language, command.strip(), None, bool(mark)) for command in re.split(r"(?<!\\)\n", body.strip()))
        elif mark in ("", "fails") and language == "console" and body.startswith("$ "):
            yield from (Example(place, language, command, output, bool(mark)) for command, _, output in STEP.findall(body))
        elif (mark, language) in (("", "sql"), ("fails", "sql"), ("", "python")):
            has_result = following and following[2] == "text" and not text[block.end():following.start()].strip()
            yield Example(place, language, body, following[3] if has_result else "", bool(mark))
        else:
            raise ValueError(f"{place}: make the block console, sh, sql or python, or mark it 'not run' with a reason")


def shell_command(example):
    if example.language == "sql":
        return f"skepctl sql -f - <<'END_OF_SCRIPT'\n{example.code}END_OF_SCRIPT"
    if example.language == "toml":
        return f"cat > example.toml <<'END_OF_FILE'\n{example.code}END_OF_FILE\n{CHECK_CONFIG}"
    return confirmed(example.code)


@contextlib.contextmanager
def reader(page):
    """Yields a function that runs an example, and returns whether it failed and what it printed."""
    path = os.pathsep.join([*(str(Path(os.environ[name]).parent) for name in ("SKEPCTL", "SKEPD")), os.environ["PATH"]])
    situation = dict(SITUATIONS.get(page.stem, {}))
    with contextlib.ExitStack() as stack:
        home = os.path.realpath(stack.enter_context(tempfile.TemporaryDirectory(prefix="skep-")))
        stack.enter_context(contextlib.chdir(home))
        stack.enter_context(mock.patch.dict(os.environ, PATH=path, HOME=home, SKEP_ENDPOINT="./lake"))
        shell = stack.enter_context(contextlib.closing(Shell(Path(home), dict(os.environ))))
        variables = {}

        def prepare(script):
            code, output = shell.run(f"broken=; trap broken=yes ERR\n{script}\ntrap - ERR; [[ ! $broken ]]")
            assert code == 0, output

        def run(example):
            if example.language == "python":
                with contextlib.redirect_stdout(io.StringIO()) as printed, warnings.catch_warnings():
                    warnings.simplefilter("error", UserWarning)
                    exec(compile(example.code, example.place, "exec"), variables)  # noqa: S102
                return False, printed.getvalue()
            if page.stem not in SITUATIONS:
                code, output = shell.run(shell_command(example))
                return code != 0, output
            for start in [start for start in situation if example.code.startswith(start)]:
                prepare(situation.pop(start))
            code, output = shell.run(on_host(shell_command(example), home))
            return code != 0, as_shown(output, home)

        if page.stem in SITUATIONS:
            prepare(HOST)
        else:
            stack.enter_context(skep.open_warehouse("lake"))  # one daemon then serves all commands
        yield run
        assert not situation, f"no example of {page.name} begins with one of {list(situation)}"


class Examples(unittest.TestCase):
    def follow(self, page):
        examples = list(examples_of(page))
        self.assertTrue(examples, f"{page} has no example")
        with reader(page) as run:
            for example in examples:
                failed, output = run(example)
                if failed != example.fails or not (example.output is None or matches(example.output, output)):
                    self.fail(f"{example.place}:\n{example.code}\nThe page shows:\n{example.output or ''}"
                              f"It {'failed' if failed else 'succeeded'} and printed:\n{output}")

    def test_no_page_is_forgotten(self):
        with_examples = {page.stem for page in (ROOT / "docs").glob("*.md") if BLOCK.search(page.read_text(encoding="utf-8"))}
        self.assertCountEqual(with_examples, [*PAGES, *(name for names in OTHER_PAGES.values() for name in names)])

    def test_the_pages(self):
        for name in PAGES:
            with self.subTest(name):
                self.follow(ROOT / f"docs/{name}.md")

    def test_every_statement_has_an_example(self):
        source = (ROOT / "client/sql/connection.cc").read_text(encoding="utf-8")
        first_words = {}  # of each function that runs a statement, so that synonyms need no example
        for words, function in re.findall(r'\{"([A-Z ]+)", (\w+)[,}]', source):
            first_words.setdefault(function, words)
        self.assertIn("SHOW HISTORY", first_words.values())
        code = "\n".join(example.code for name in PAGES for example in examples_of(ROOT / f"docs/{name}.md"))
        statements = [*first_words.values(), "SELECT", "INSERT INTO", "INSERT OVERWRITE", "UPDATE", "DELETE", "MERGE"]
        self.assertEqual([words for words in statements if not re.search(rf"(^|; ){words}\b", code, re.MULTILINE)], [])

    def test_a_wrong_page_fails(self):
        page = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skep-"))) / "page.md"
        for wrong, message in (("```sql\nSELECT 1 AS n;\n```\n\n```text\nn\n2\n1 row\n```\n", "succeeded and printed:\nn\n1"),
                               ("```python\nprint(1)\n```\n\n```text\n2\n```\n", "printed:\n1"),
                               ("<!-- test: fails -->\n```console\n$ echo a\na\n```\n", "succeeded"),
                               ("```sh\nfalse\ntrue\n```\n", "failed"),
                               ("```\nskepctl status\n```\n", "mark it 'not run'")):
            page.write_text(wrong, encoding="utf-8")
            with self.subTest(wrong), self.assertRaisesRegex((AssertionError, ValueError), message):
                self.follow(page)
