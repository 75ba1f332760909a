-- Turns the store of schema_v3.sql into one of schema version 4.
INSERT INTO schema_migrations VALUES(4,'replicated transactions','87cfa6fa78e2cc13','2026-10-01T00:00:00.000Z','skepd 0.1.0');
CREATE TABLE replicated_transactions (
  policy TEXT NOT NULL,
  source_txn_id INTEGER NOT NULL,
  txn_id INTEGER NOT NULL,
  PRIMARY KEY (policy, source_txn_id)
) STRICT, WITHOUT ROWID;
INSERT INTO replicated_transactions VALUES('copy of ''east''',1017,17);
PRAGMA user_version=4;
