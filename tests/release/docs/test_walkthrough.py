"""Follows the README, Getting started and the tutorial as a reader would."""

import dataclasses
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from tests.support.paths import ROOT, SERVERS
from tests.support.ports import free_port
from tests.support.transcript import Shell, steps_of

README, GETTING_STARTED, TUTORIAL = ROOT / "README.md", ROOT / "docs/getting-started.md", ROOT / "docs/tutorial.md"


class ReaderTest(unittest.TestCase):
    """A shell in a checkout after the quick start, with an empty home directory."""

    home: Path
    checkout: Path
    env: dict
    shell: Shell

    def setUp(self):
        self.home = Path(tempfile.mkdtemp(prefix="skep-")).resolve()
        self.addCleanup(shutil.rmtree, self.home)
        self.checkout = self.home / "checkout"
        for name in ("client", "tests"):
            self.link(ROOT / name, f"checkout/{name}")
        self.link(os.environ["SKEPD"], "checkout/build/dev/server/daemon/skepd")
        self.link(os.environ["SKEPCTL"], "checkout/build/dev/client/cli/skepctl")
        # In place of `cmake --install`, which tests/system/getting-started/install_test.sh covers.
        self.link(os.environ["SKEPD"], "skep/sbin/skepd")
        self.link(os.environ["SKEPCTL"], "skep/bin/skepctl")
        self.env = {"SKEP_SERVER_CACHE": str(ROOT / "build/deps/servers"), **os.environ, "HOME": str(self.home),
                    "TMPDIR": str(self.home), "SKEP_SERVER_STATE": str(self.home / "servers")}
        self.shell = Shell(self.checkout, self.env)
        self.addCleanup(self.shell.close)

    def link(self, target, name):
        (self.home / name).parent.mkdir(parents=True, exist_ok=True)
        (self.home / name).symlink_to(target)

    def follow(self, page, with_trino=False):
        port = str(free_port())
        self.assertEqual(self.shell.run(f"cd '{self.checkout}'"), (0, ""))
        steps = list(steps_of(page))
        self.assertTrue(any(step.output for step in steps), f"{page} shows no output")
        for step in steps:
            if step.mark.startswith("not run") or (step.mark == "trino" and not with_trino):
                reason = "not run, needs Trino" if step.mark == "trino" else step.mark
                print(f"{step.place}: {reason}:\n{step.command}")
            else:
                self.shell.follow(dataclasses.replace(step, command=step.command.replace("9083", port)))
        self.assertEqual(self.shell.run("jobs -r"), (0, ""), f"{page} leaves a process running")


class Walkthrough(ReaderTest):
    def test_the_pages_in_order(self):
        # The README shows its first example before it says how to run it.
        set_path = "export PATH=$PWD/build/dev/client/cli:$PATH"
        self.assertIn(f"`{set_path}`", README.read_text(encoding="utf-8"))
        self.assertEqual(self.shell.run(set_path), (0, ""))
        for page in (README, GETTING_STARTED, TUTORIAL):
            self.follow(page)

    def test_a_wrong_page_fails(self):
        page = self.home / "page.md"
        right = "```console\n$ cat <<'END'\n$ a  b 12 B\nEND\n… b 1.0 KB\n$ echo \\\n  c\nc\n```\n"
        page.write_text(right, encoding="utf-8")
        self.follow(page)
        for wrong, message in (("```console\n$ echo 1 row\n2 rows\n```\n", "page.md:10: . echo 1 row"),
                               ("```console\n$ echo warning\n```\n", "printed:\nwarning"),
                               ("```console\n$ printf 'a\\nb\\n'\n…\n```\n", "printed:\na\nb"),
                               ("```console\n$ false | cat\n```\n", "exited with 1"),
                               ("```console\n$ sleep 600 &\n```\n", "leaves a process running"),
                               ("```\nskepctl status\n```\n", "mark it 'not run'")):
            page.write_text(right + wrong, encoding="utf-8")
            with self.subTest(wrong), self.assertRaisesRegex((AssertionError, ValueError), message):
                self.follow(page)


class WithTrino(ReaderTest):
    def test_the_tutorial(self):
        stop = [str(SERVERS), "stop", "trino"]
        self.addCleanup(lambda: subprocess.run(stop, env=self.env, check=True))
        self.follow(TUTORIAL, with_trino=True)
