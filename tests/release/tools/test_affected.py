"""The suites that `tests/run.sh --changed` chooses."""

import os
import unittest
from pathlib import Path

from tests import suites

BUILD = Path(os.environ["SKEP_BUILD_DIR"])

# A changed file, suites that must run, and suites that must not.
CASES = [
    ("storage/fs/file_system.h", "storage_fs_test server_duties_test client_cli_test sql_statements e2e_test", "storage_base_test"),
    ("server/state/requests.cc", "server_state_test client_session_test sim_0 sql_statements", "storage_format_test"),
    ("client/kafka/consumer.cc", "client_kafka_iceberg_test client_cli_test kafka_offsets", "sql_statements server_state_test"),
    ("client/python/skep/_session.py", "python_transactions docs_examples", "sql_statements client_session_test"),
    ("proto/skep/v1/table_service.proto", "proto_wire_test server_rpc_test sql_statements", ""),
    ("deploy/cmake/SkepModule.cmake", "storage_base_test sql_statements install", ""),
    ("docs/sql.md", "docs_examples docs_links", "sql_statements storage_base_test"),
    ("tests/storage/compact/acid_files.cc", "storage_compact_test server_duties_test", "storage_fs_test sql_statements"),
    ("tests/support/testing/fault_fs.cc", "storage_fs_test storage_compact_test", "sql_statements"),
    ("tests/support/sql/sql_harness.py", "sql_statements", "storage_fs_test python_wheel_build"),
    ("tests/system/sql/test_statements.py", "sql_statements", "sql_landing storage_fs_test"),
    ("tests/generated/sim/scheduler.cc", "sim_0 sim_test", "sql_statements"),
]


class Affected(unittest.TestCase):
    def test_cases(self):
        known = {suite.name for suite in suites.suites_of(BUILD)}
        for file, needed, needless in CASES:
            with self.subTest(file):
                self.assertTrue((suites.ROOT / file).is_file())
                self.assertLessEqual(set(needless.split()), known)
                chosen = set(suites.affected(BUILD, [suites.ROOT / file]))
                self.assertEqual(({*needed.split(), "layering"} - chosen, set(needless.split()) & chosen), (set(), set()))
