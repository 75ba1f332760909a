"""Adds partitions in the metastore's PostgreSQL. Through Thrift, 100,000 would take a quarter of an hour."""

import subprocess

STATEMENTS = """
CREATE TEMP TABLE n AS SELECT {first} * 1e6::int + row_number() OVER () AS id, p, "TBL_ID", s.* FROM "TBLS" JOIN "SDS" s USING ("SD_ID"),
  generate_series({first}, {last}) p WHERE "TBL_NAME" LIKE 'many%';
INSERT INTO "SERDES" ("SERDE_ID", "SLIB") SELECT id, "SLIB" FROM n JOIN "SERDES" USING ("SERDE_ID");
INSERT INTO "SDS" ("SD_ID", "SERDE_ID", "LOCATION", "CD_ID", "INPUT_FORMAT", "OUTPUT_FORMAT", "NUM_BUCKETS", "IS_COMPRESSED", "IS_STOREDASSUBDIRECTORIES")
  SELECT id, id, "LOCATION" || '/p=' || p, "CD_ID", "INPUT_FORMAT", "OUTPUT_FORMAT", -1, false, false FROM n;
INSERT INTO "PARTITIONS" ("PART_ID", "SD_ID", "TBL_ID", "PART_NAME", "CREATE_TIME", "LAST_ACCESS_TIME") SELECT id, id, "TBL_ID", 'p=' || p, 1, 0 FROM n;
INSERT INTO "PARTITION_KEY_VALS" ("PART_ID", "PART_KEY_VAL", "INTEGER_IDX") SELECT id, p, 0 FROM n;
ANALYZE;"""


def add_partitions(postgres: dict[str, str], first: int, last: int) -> None:
    """To each table whose name begins with `many`. Their column is `p`."""
    subprocess.run(postgres["SKEP_TEST_SQL"], shell=True, input=STATEMENTS.format(first=first, last=last), text=True, check=True)
