-- A slowly changing dimension of type 2: each change to a customer closes the current row and opens a new one.
CREATE TABLE customers (id INT, name STRING, city STRING, valid_from DATE, valid_to DATE);
INSERT INTO customers VALUES (1, 'Ada', 'London', '2026-01-01', NULL), (2, 'Bo', 'Oslo', '2026-01-01', NULL);

CREATE TABLE changes (id INT, name STRING, city STRING, day DATE);
INSERT INTO changes VALUES
  (1, 'Ada', 'Paris', '2026-03-01'),  -- moved
  (2, 'Bo', 'Oslo', '2026-03-01'),    -- unchanged
  (3, 'Cy', 'Rome', '2026-03-01');    -- new

-- A changed customer is in the source twice: with its key, to close the old row, and without one, to insert the new.
MERGE INTO customers AS c
USING (
  SELECT id AS match_id, changes.* FROM changes
  UNION ALL
  SELECT NULL, changes.* FROM changes
  JOIN customers AS cur ON cur.id = changes.id AND cur.valid_to IS NULL
  WHERE NOT (cur.name <=> changes.name AND cur.city <=> changes.city)
) AS s
ON c.id = s.match_id AND c.valid_to IS NULL
WHEN MATCHED AND NOT (c.name <=> s.name AND c.city <=> s.city) THEN UPDATE SET valid_to = s.day
WHEN NOT MATCHED THEN INSERT VALUES (s.id, s.name, s.city, s.day, NULL);

SELECT * FROM customers ORDER BY id, valid_from;
