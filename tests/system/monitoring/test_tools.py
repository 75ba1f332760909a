"""The metrics, alert rules and dashboard under promtool, and the status page in Chromium."""

import html
import json
import os
import re
import socket
import subprocess

from tests.support.daemon.monitor_harness import MARKUP, MonitorTest
from tests.support.paths import ROOT


class ToolTest(MonitorTest):
    def promtool(self, *arguments, stdin=""):
        done = subprocess.run([ROOT / "build/deps/prometheus/usr/bin/promtool", *arguments], input=stdin, text=True,
                              capture_output=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_every_alert_fires_when_it_should(self):
        cases = ROOT / "tests/system/monitoring/alerts_test.yml"
        self.promtool("test", "rules", cases)
        self.assertEqual(set(re.findall(r"alertname: (\w+)", cases.read_text())),
                         set(re.findall(r"alert: (\w+)", (ROOT / "deploy/monitoring/alerts.yml").read_text())))

    def test_dashboard_queries_parse(self):
        panels = json.loads((ROOT / "deploy/monitoring/dashboard.json").read_text())["panels"]
        rules = [{"record": f"panel{panel['id']}:{target['refId']}", "expr": target["expr"].replace("$__rate_interval", "5m")}
                 for panel in panels for target in panel["targets"]]
        self.promtool("check", "rules", self.file(json.dumps({"groups": [{"name": "dashboard", "rules": rules}]})))

    def test_busy_server(self):
        self.make_wait_chain()
        self.promtool("check", "metrics", stdin=self.get("/metrics"))
        document = subprocess.run(
            ["chromium", "--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-sync",
             "--disable-background-networking", "--disable-component-update", f"--user-data-dir={self.home}/browser",
             *(["--no-sandbox"] if os.geteuid() == 0 else []), "--dump-dom", self.url()],
            capture_output=True, text=True, timeout=120, check=True).stdout
        self.assertIn(f"<title>Status – Skep on {socket.gethostname()}</title>", document)
        self.assertNotIn("<img", document)
        self.assertIn(f"/s={html.escape(MARKUP)}</a>", document)
        self.assertRegex(document, r" holds .*\.b → .* holds .*\.a</td>")
