"""Runs the commands of a Markdown page in one shell, and compares their output with the page.

Each `console` block is a transcript. A command follows "$ ", and continues after a backslash or to the end of its
here-document. It must exit with 0 and print the lines below it. Spacing, sizes and the transaction id in a `_v` suffix
may differ, and "…" stands for any text in a line. A comment on the line before a block changes how it is treated:

    <!-- test: not run, REASON -->   it is only listed; every block that is not a transcript or a file needs this
    <!-- test: repeat -->            it shows background work, so each command is repeated until its output matches
    <!-- test: trino -->             it is run only by the test that has Trino
"""

import contextlib
import os
import re
import signal
import subprocess
import threading
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

BLOCK = re.compile(r"^(?: *<!-- test: ([^\n]*) -->\n)? *```(\w*)\n(.*?)^ *```", re.MULTILINE | re.DOTALL)
STEP = re.compile(r"\$ ([^\n]*<<'?(\w+)'?\n.*?^\2|(?:[^\n]*\\\n)*[^\n]*)\n(.*?)(?=^\$ |\Z)", re.MULTILINE | re.DOTALL)
NOT_COMMANDS = {"text", "toml", "properties"}
END = "the command ended with "
COMMAND_SECONDS = 1800  # enough to download Trino
REPEAT_SECONDS = 60


@dataclass(frozen=True)
class Step:
    place: str
    mark: str
    command: str
    output: str


def steps_of(page: Path) -> Iterator[Step]:
    text = page.read_text(encoding="utf-8")
    for block in BLOCK.finditer(text):
        mark, language, body = block.groups("")
        line = text.count("\n", 0, block.start(3))
        place = f"{page.name}:{line}"
        if mark.startswith("not run, "):
            yield Step(place, mark, body.rstrip(), "")
        elif language == "console" and mark in ("", "repeat", "trino") and body.startswith("$ "):
            yield from (Step(place, mark, command, output) for command, _, output in STEP.findall(body))
        elif mark or language not in NOT_COMMANDS:
            raise ValueError(f"{place}: make the block a console transcript, or mark it 'not run' with a reason")


def normalized(output: str) -> str:
    output = output.replace("\x1b[0m", "")  # Maven resets the colour even when it is quiet
    output = re.sub(r".* org\.jline\..*\nWARNING: Unable to create a system terminal.*\n", "", output)  # Trino's client
    output = re.sub(r"\b[\d.]+ K?B\b", "SIZE", output)
    output = re.sub(r"_v\d{7}\b", "_vN", output)
    return "\n".join(" ".join(line.split()) for line in output.rstrip().splitlines())


def matches(shown: str, printed: str) -> bool:
    pattern = ".*".join(map(re.escape, normalized(shown).split("…")))
    return re.fullmatch(pattern, normalized(printed)) is not None


class Shell:
    """A bash whose variables, directory and background jobs last from one command to the next."""

    def __init__(self, directory: Path, env: dict[str, str]) -> None:
        self.bash = subprocess.Popen(["bash", "-o", "pipefail"], cwd=directory, env=env, stdin=subprocess.PIPE,
                                     stdout=subprocess.PIPE, stderr=subprocess.STDOUT, encoding="utf-8",
                                     start_new_session=True)

    def kill(self) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.bash.pid, signal.SIGKILL)

    def close(self) -> None:
        self.kill()
        self.bash.communicate()

    def run(self, command: str) -> tuple[int, str]:
        """Returns the exit code, and standard output and error as a terminal would show them."""
        assert self.bash.stdin and self.bash.stdout
        self.bash.stdin.write(f'{{ {command}\n}} </dev/null; echo "{END}$?"\n')
        self.bash.stdin.flush()
        watchdog = threading.Timer(COMMAND_SECONDS, self.kill)
        watchdog.start()
        output = ""
        try:
            for line in self.bash.stdout:
                text, ended, code = line.partition(END)
                output += text
                if ended:
                    return int(code), output
        finally:
            watchdog.cancel()
        raise AssertionError(f"the shell died or timed out in: {command}\n{output}")

    def follow(self, step: Step) -> None:
        deadline = time.monotonic() + (REPEAT_SECONDS if step.mark == "repeat" else 0)
        while True:
            code, output = self.run(step.command)
            if code == 0 and matches(step.output, output):
                return
            if time.monotonic() >= deadline:
                raise AssertionError(f"{step.place}: $ {step.command}\nThe page shows:\n{step.output}"
                                     f"The command exited with {code} and printed:\n{output}")
            time.sleep(0.1)
