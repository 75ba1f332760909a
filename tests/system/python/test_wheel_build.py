"""The build that pip starts can be configured and planned. test_install.py also compiles it."""

import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from tests.support.paths import ROOT


class WheelBuild(unittest.TestCase):
    def succeed(self, *command):
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout[-4000:] + done.stderr[-4000:])
        return done.stdout

    def test_it_has_every_module_that_it_links(self):
        build = self.enterContext(tempfile.TemporaryDirectory())
        # These are scikit-build-core's settings. A dry run would stop at the rule that configures again, so that is left out.
        self.succeed("cmake", "-S", ROOT, "-B", build, "-G", "Ninja", "-DSKBUILD=2", f"-DSKBUILD_METADATA_DIR={build}/metadata",
                     "-DCMAKE_BUILD_TYPE=Release", f"-DPython_EXECUTABLE={sys.executable}", "-DCMAKE_SUPPRESS_REGENERATION=ON")
        commands = self.succeed("ninja", "-C", build, "-n", "-v")
        self.assertRegex(commands, r"-o client/python/skep/_native\S*\.so .*/libskep_client\.a")
        # CMake takes an unknown name without `::` for a library of the system.
        self.assertEqual(re.findall(r" -lskep\w*", commands), [])
        self.assertEqual({"server", "client/cli"} & {str(path.relative_to(build)) for path in Path(build).rglob("*")}, set())
