-- Turns the store of schema_v1.sql into one of schema version 2.
INSERT INTO schema_migrations VALUES(2,'store identity','e955a85e8c9df9e3','2026-10-02T00:00:00.000Z','skepd 0.1.0');
CREATE TABLE store_identity (
  id INTEGER PRIMARY KEY CHECK (id = 1),
  store_id INTEGER NOT NULL
) STRICT;
INSERT INTO store_identity VALUES(1,-6148914691236517206);
PRAGMA user_version=2;
