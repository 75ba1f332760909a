-- Three writes to a full-ACID table, the row ids and directories that they leave, and a major compaction.
CREATE DATABASE sales;
CREATE TABLE sales.orders (id INT, status STRING) STORED AS ORC TBLPROPERTIES ('transactional'='true');

-- Write id 1 adds a delta. Each row gets an id: its write id, its bucket and a serial number.
INSERT INTO sales.orders VALUES (1, 'new'), (2, 'new');
SELECT ROW__ID, id, status FROM sales.orders ORDER BY id;

-- Write id 2. An update deletes the row and inserts it again, with a new id.
UPDATE sales.orders SET status = 'paid' WHERE id = 1;
SELECT ROW__ID, id, status FROM sales.orders ORDER BY id;

-- Write id 3 adds a delete delta. A reader now merges four directories.
DELETE FROM sales.orders WHERE id = 2;
EXPLAIN SELECT id, status FROM sales.orders;

-- A major compaction replaces them with one base. The row keeps its id.
ALTER TABLE sales.orders COMPACT 'major' AND WAIT;
EXPLAIN SELECT id, status FROM sales.orders;
SELECT ROW__ID, id, status FROM sales.orders;
