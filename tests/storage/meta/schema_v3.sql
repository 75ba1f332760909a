-- Turns the store of schema_v2.sql into one of schema version 3.
INSERT INTO schema_migrations VALUES(3,'pins of ended transactions','07cde8fa36e5e79c','2026-10-01T00:00:00.000Z','skepd 0.1.0');
ALTER TABLE ended_transactions ADD COLUMN pinned_ms INTEGER NOT NULL DEFAULT 0;
PRAGMA user_version=3;
