-- Turns the store of schema_v4.sql into one of schema version 5.
INSERT INTO schema_migrations VALUES(5,'sources and rebuilds of views','8541c22e515d6e36','2026-10-01T00:00:00.000Z','skepd 0.1.0');
CREATE TABLE table_changes (
  table_id INTEGER PRIMARY KEY,
  rows_changed_seq INTEGER NOT NULL,
  compacted_seq INTEGER NOT NULL
) STRICT;
INSERT INTO table_changes VALUES(3,34,34);
CREATE TABLE view_rebuilds (
  database_name TEXT NOT NULL,
  view_name TEXT NOT NULL,
  txn_id INTEGER NOT NULL,
  acquire_time_ms INTEGER NOT NULL,
  PRIMARY KEY (database_name, view_name)
) STRICT, WITHOUT ROWID;
PRAGMA user_version=5;
