"""A daemon on a store that a release wrote."""

import fcntl
import json
import os
import subprocess
import tempfile
from pathlib import Path

from tests.support.daemon.restore_case import RestoreCase
from tests.support.harness import FIXTURES, skip
from tests.support.launcher import SKEPD

RELEASES = FIXTURES / "../releases"
RELEASE_2, RELEASE_3, RELEASE_4, RELEASE_5, RELEASE_6, RELEASE_7 = (
    RELEASES / commit for commit in ("98ade6d", "f682200c", "892ef463", "e77567e2", "7b17f03b", "0ea6580e"))


def released(path):
    """The content of a JSON file of a release. Skips the test without it."""
    if not path.exists():
        skip("no fixtures")
    return json.loads(path.read_text())


class ReleaseCase(RestoreCase):
    """Each test has its own copy of a store, and its own daemon."""

    release = RELEASE_2
    warehouse: str
    # What these two duties do to a released store depends on its age: they empty the trash, for one.
    daemon_options: tuple = ("--initiator.enabled", "false", "--cleaner.enabled", "false")

    @classmethod
    def setUpClass(cls):
        pass

    def setUp(self):
        pass

    def tearDown(self):
        pass

    @classmethod
    def skepd_command(cls):
        return [SKEPD, "--server.listen", cls.env["SKEP_ENDPOINT"], "--store.path",
                cls.home / "store/skep.db", "--warehouse.roots", cls.home / cls.warehouse, *cls.daemon_options]

    def unpack(self, archive, root, locks):
        """Stores hold absolute paths, so `root` becomes a link to the copy. Its users take turns through `locks`."""
        directory = self.enterContext(tempfile.TemporaryDirectory(prefix="skep-"))
        subprocess.run(["tar", "xzf", self.release / archive, "-C", directory], check=True)
        for path in sorted(locks):
            fcntl.flock(self.enterContext(path.open()), fcntl.LOCK_EX)
        if root.is_symlink():
            root.unlink()
        self.assertFalse(root.exists(), f"move {root} away to run this test")
        root.symlink_to(directory)
        self.addCleanup(root.unlink)
        type(self).home = root
        type(self).env = {**os.environ, "SKEP_ENDPOINT": f"unix:{root}/socket"}

    def upgrade(self):
        """Starts the daemon for the first time."""
        self.addCleanup(self.stop_daemon)
        self.start_daemon()

    def kill_and_start(self):
        self.crash()
        self.start_daemon()


class CatalogCase(ReleaseCase):
    """Unpacks catalog.tar.gz. `catalog` is what the release said about it."""

    warehouse = "wh"
    database = "shop"

    def setUp(self):
        self.catalog = released(self.release / "catalog.json")
        self.unpack("catalog.tar.gz", Path("/var/tmp/skep-release-catalog"), RELEASES.glob("*/catalog.json"))
