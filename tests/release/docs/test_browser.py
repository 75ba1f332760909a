"""In Chromium, the site's search finds the right page among the first three, and its copy button copies only commands."""

import functools
import http.server
import json
import os
import queue
import signal
import subprocess
import tempfile
import threading
import unittest
from pathlib import Path

from tests.support.paths import ROOT
from tests.support.transcript import BLOCK, STEP

SEARCHES = {
    "how do I add a column?": "tables",
    "rename a column": "tables",
    "which types are there": "types",
    "export a table to Parquet": "export",
    "query from DuckDB": "export",
    "write a pandas DataFrame": "python",
    "load a CSV file": "ingest",
    "upsert": "sql",
    "why is my query slow": "sql",
    "my update hangs": "concurrency",
    "restore a dropped table": "history",
    "read from Kafka": "kafka",
    "connect from another host": "security",
    "assess a warehouse": "assess",
    "how do I back up the server": "backup",
    "compact only at night": "compaction",
    "upgrade a Hive 2 table": "moving-tables",
    "connect Trino": "trino",
    "set up TLS": "security",
    "the disk is full": "repair",
    "time travel": "history",
    "too many small files": "compaction",
    "compac": "compaction",
    "--merge-on": "ingest",
    "txn.timeout": "settings",
    "date_add": "functions",
    "WRITE_CONFLICT:": "errors",
    "skepctl: cannot run SQL: NO_SUCH_TABLE: line 1, column 15: there is no table default.nope": "errors",
    "skepctl: cannot run SQL: NOT_SUPPORTED: line 1, column 8: the function median is not supported; see SHOW FUNCTIONS": "sql-dialect",
    'skepctl: cannot ingest: VALUE_OUT_OF_RANGE: standard input, line 2, column `day`: "01/02/2026" can be 2026-02-01 or 2026-01-02; '
    "give --date-order dmy or mdy. No rows were committed.": "ingest",
}
COPIED_PAGE = "docs/ingest"

# Uses a page of the site in a frame, as a reader would, and posts what it saw.
READER = """<iframe src="%(page)s.html" width="1400" height="900"></iframe><script>
const frame = document.querySelector("iframe");
frame.onload = async () => {
  const { document: page, KeyboardEvent, MutationObserver } = frame.contentWindow;
  const pause = () => new Promise((done) => setTimeout(done, 50));
  while (!page.querySelector("[data-clipboard-target]") || !page.querySelector(".md-search-result__meta").textContent.startsWith("Type"))
    await pause();
  const copied = [];
  page.execCommand = () => copied.push(page.querySelector("body > textarea").value);
  for (const button of page.querySelectorAll("[data-clipboard-target]")) if (button.offsetParent) button.click();

  const found = {};
  const input = page.querySelector(".md-search__input");
  input.focus();
  for (const query of %(queries)s) {
    const answered = new Promise((done) => new MutationObserver(done).observe(page.querySelector(".md-search-result__meta"), { childList: true }));
    input.value = query;
    input.dispatchEvent(new KeyboardEvent("keyup"));
    await answered;
    found[query] = [...page.querySelectorAll(".md-search-result__item > a:first-child")].map((link) => link.pathname);
  }
  fetch("/", { method: "POST", body: JSON.stringify({ copied, found }) });
};
</script>"""


class Handler(http.server.SimpleHTTPRequestHandler):
    def do_POST(self):
        self.server.reports.put(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


class Browser(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        home = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="skep-", ignore_cleanup_errors=True)))
        site = home / "site"
        subprocess.run([ROOT / "deploy/manual/site.sh"], env={**os.environ, "SKEP_SITE_DIR": str(site)}, check=True)
        (site / "reader.html").write_text(READER % {"page": COPIED_PAGE, "queries": json.dumps(list(SEARCHES))}, encoding="utf-8")
        server = cls.enterClassContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(Handler, directory=site)))
        server.reports = queue.Queue()
        threading.Thread(target=server.serve_forever, daemon=True).start()
        cls.addClassCleanup(server.shutdown)
        with subprocess.Popen(["chromium", "--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-sync",
                               "--disable-background-networking", "--disable-component-update", f"--user-data-dir={home}/browser",
                               "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                               *(["--no-sandbox"] if os.geteuid() == 0 else []), f"http://127.0.0.1:{server.server_port}/reader.html"],
                              stderr=subprocess.DEVNULL, start_new_session=True) as browser:
            try:
                cls.report = server.reports.get(timeout=120)
            finally:
                os.killpg(browser.pid, signal.SIGKILL)

    def test_the_search(self):
        for query, page in SEARCHES.items():
            with self.subTest(query):
                self.assertIn(f"/docs/{page}.html", self.report["found"][query][:3])

    def test_the_copy_button(self):
        blocks = BLOCK.findall((ROOT / f"{COPIED_PAGE}.md").read_text(encoding="utf-8"))
        commands = ["\n".join(command for command, *_ in STEP.findall(body)) if language == "console" else body.rstrip()
                    for _, language, body in blocks if language != "text"]
        self.assertRegex(commands[0], r"\ncat > \S+ <<END\n(.+\n)+END\nskepctl ingest .*\Z")
        self.assertEqual(self.report["copied"], commands)
