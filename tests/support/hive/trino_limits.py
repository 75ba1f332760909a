"""What random tables must leave out for Trino to read them."""

from tests.support.tables.random_values import INSTANT

# What docs/trino.md lists as failing in Trino, or as refused by Skep.
ORC_LIMITS = ["early microseconds", "widen", "respell"]
LIMITS = {"acid": ORC_LIMITS, "orc": ORC_LIMITS, "parquet": ["int96"],
          "avro": ["capitals", "respell", "tinyint", "smallint"], "text": ["escapes"]}


def limits_of_trino(kind):
    return [INSTANT, "uniontype", *LIMITS[kind]]
