"""Values for compactor.hours and compactor.budget that do not depend on when a test runs."""

import json
import signal
from datetime import UTC, datetime, timedelta

from tests.support.harness import wait_for

ALL_DAY = "00:00-24:00 UTC"
STANDSTILL = "8KiB"


def later_hours():
    """Hours that begin in about half a day, and their beginning as `explain` prints it."""
    start = datetime.now(UTC) + timedelta(hours=12)
    return f"{start:%H}:00-{start:%H}:30 UTC", f"{start:%Y-%m-%dT%H}:00:00"


def reload_with(process, config, **settings):
    """Replaces the section `compactor` of a daemon or a worker."""
    config.write_text("[compactor]\n" + "".join(f"{key} = {json.dumps(value)}\n" for key, value in settings.items()))
    reloads = process.log.read_text().count("config.reloaded")
    process.send_signal(signal.SIGHUP)
    wait_for(lambda: process.log.read_text().count("config.reloaded") > reloads, "the reload")
