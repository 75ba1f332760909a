"""The commands that write into a directory or remove one, for test_claims.py."""

import shutil
from collections.abc import Callable
from enum import Enum
from pathlib import Path
from typing import NamedTuple

from hive_types import ttypes as hive

from tests.support.hive.catalog_harness import partition_of, text_table
from tests.support.hive.thrift_client import table_of

PURGE = "TBLPROPERTIES ('external.table.purge'='true')"


class Use(Enum):
    """The values stand in the table of places."""

    TRANSACTIONAL = "T"  # as the location of such a table
    EXTERNAL = "X"  # as that of an external table or partition
    OUTPUT = "O"  # for files of no table
    REPLACE = "R"
    OFFLINE = "N"  # for output, with no server to ask
    REMOVE = "-"  # through another table there; whether or not that succeeds, no owner may lose a file


class Command(NamedTuple):
    use: Use
    # Takes the test, the place as it is spelled, and a new name. Returns the error, or "".
    run: Callable[..., str]
    arguments: tuple[str, ...] = ()  # of the manual's commands, for which this is the row
    below: bool = False  # it uses a subdirectory of the place
    prepare: Callable[..., object] | None = None  # takes the test, the place and the name
    relative: bool = True  # whether it takes a path relative to the working directory
    local: bool = False  # it is only tested on a local disk
    chooses: bool = False  # it names that subdirectory itself, so it may go elsewhere instead of refusing


def ctl(use, line, *arguments, **options):
    def run(test, place, name):
        return test.error_of(*(word.format(place=place, name=name, home=test.home, batch=test.batch, top=test.first_root) for word in line.split(" ")))
    return Command(use, run, arguments, **options)


def sql(use, text, **options):
    return Command(use, lambda test, place, name: test.error_of_sql(text.format(place=place, name=name, home=test.home)), **options)


def error_of_call(function, *arguments):
    try:
        function(*arguments)
    except (hive.MetaException, hive.InvalidOperationException, hive.InvalidObjectException) as error:
        return error.message
    return ""


def thrift(use, calls, **options):
    return Command(use, lambda test, place, name: error_of_call(calls, test.client, place, name), relative=False, **options)


def at(place, definition):
    definition.sd.location = place
    return definition


def external(name, **options):
    return text_table(f"d.{name}", EXTERNAL="TRUE", **options)


def owning(name, **options):
    return external(name, **options, **{"external.table.purge": "true"})


def make_directory(_test, place, _name):
    Path(place).mkdir(parents=True, exist_ok=True)


def make_acid_directory(test, place, _name):
    shutil.copytree(test.home / "ready", place, dirs_exist_ok=True)


def make_table(test, _place, name):
    test.client.create_table(table_of(f"{name}.{name}"))


def make_external(test, _place, name):
    test.client.create_table(external(name))


def make_partitioned(test, _place, name):
    test.client.create_table(table := external(name, keys=["p"]))
    test.client.add_partitions([partition_of(table, "0")])


def make_trash(test, _place, _name):
    shutil.copytree(test.home / "trash", test.home / "dropped.db/.skep-trash", dirs_exist_ok=True)


def import_in_place(test, place, _name):
    """At the very directory of a table, it succeeds and only names that table."""
    done = test.try_ctl("import", place)
    return done.stderr + done.stdout if done.returncode or "claims." in done.stdout else ""


def alter_table(client, place, name):
    client.alter_table("d", name, at(place, client.get_table("d", name)))


def add_partition(client, place, name):
    client.add_partitions([at(place, partition_of(external(name), "1"))])


def alter_partition(client, place, name):
    client.alter_partition("d", name, at(place, partition_of(external(name), "0")))


def create_in_database(client, place, name):
    client.create_database(hive.Database(name, locationUri=place))
    client.create_table(table_of(f"{name}.{name}"))


def replicate(test, place, name):
    source = f"--endpoint=unix:{test.home}/source/socket"
    test.ctl("create", "table", f"{name}.{name}", "--columns", "k int", source)
    return error_of_call(test.client.create_database, hive.Database(name, locationUri=place)) or \
        test.error_of("replicate", f"{name}.*", "--to", test.env["SKEP_ENDPOINT"], source)


def drop_table(client, place, name):
    client.create_table(at(place, owning(name)))
    client.drop_table("d", name, True)


def truncate_table(client, place, name):
    client.create_table(at(place, owning(name)))
    client.truncate_table("d", name, None)


def drop_partition(client, place, name):
    client.create_table(owning(name, keys=["p"]))
    add_partition(client, place, name)
    client.drop_partition("d", name, ["1"], True)


def drop_database(client, place, name):
    client.create_database(hive.Database(name, locationUri=place))
    client.drop_database(name, True, True)


T, X, OUT, R, N, REMOVE = Use
CREATE_OWNING = f"CREATE EXTERNAL TABLE d.{{name}} (k int) LOCATION '{{place}}' {PURGE}; "
RESTORE = "trash restore {home}/dropped.db {batch} --to {place}"

COMMANDS = {
    "create table": ctl(T, "create table d.{name} --columns k\tint --location {place}", "create table --location"),
    "register": ctl(T, "register table d.{name} {place} --ddl {home}/t.sql", "register table directory", prepare=make_directory, local=True),
    "import in place": Command(T, import_in_place, ("import directory",), prepare=make_acid_directory, local=True),
    "import an export": ctl(T, "import {home}/export --as d.{name} --location {place}", "import --location"),
    "move table": ctl(T, "move table {name}.{name} {place}", "move table destination", prepare=make_table),
    "move database": ctl(T, "move database {name} {place}", "move database destination", prepare=make_table, below=True),
    "move warehouse": ctl(T, "move warehouse {top}/{name}.db {place}", "move warehouse destination",
                          prepare=make_table, below=True),
    "CREATE TABLE": sql(T, "CREATE TABLE d.{name} (k int) LOCATION '{place}'"),
    "CREATE TABLE AS": sql(T, "CREATE TABLE d.{name} LOCATION '{place}' AS SELECT 1 AS k"),
    "CREATE MATERIALIZED VIEW": sql(T, "CREATE MATERIALIZED VIEW d.{name} LOCATION '{place}' AS SELECT k FROM d.source"),
    "IMPORT": sql(T, "IMPORT TABLE d.{name} FROM '{home}/export' LOCATION '{place}'"),
    "create_table": thrift(T, lambda client, place, name: client.create_table(at(place, table_of(f"d.{name}")))),
    "create_database": thrift(T, create_in_database, below=True, chooses=True),
    "replicate": Command(T, replicate, below=True, relative=False, chooses=True),

    "CREATE EXTERNAL TABLE": sql(X, "CREATE EXTERNAL TABLE d.{name} (k int) LOCATION '{place}'"),
    "SET LOCATION": sql(X, "ALTER TABLE d.{name} SET LOCATION '{place}'", prepare=make_external),
    "ADD PARTITION": sql(X, "ALTER TABLE d.{name} ADD PARTITION (p = '1') LOCATION '{place}'", prepare=make_partitioned,
        relative=False),
    "PARTITION SET LOCATION": sql(X, "ALTER TABLE d.{name} PARTITION (p = '0') SET LOCATION '{place}'", prepare=make_partitioned,
        relative=False),
    "create_table, external": thrift(X, lambda client, place, name: client.create_table(at(place, external(name)))),
    "alter_table": thrift(X, alter_table, prepare=make_external),
    "add_partitions": thrift(X, add_partition, prepare=make_partitioned),
    "alter_partition": thrift(X, alter_partition, prepare=make_partitioned),

    "export": ctl(OUT, "export d.source {place}", "export directory"),
    "compact-dir": ctl(OUT, "compact-dir {home}/ready --write-ids all --output {place}", "compact-dir --output"),
    "trash restore": ctl(OUT, RESTORE, "trash restore --to", prepare=make_trash, below=True, local=True),
    "iceberg sync": ctl(OUT, "iceberg sync d.source --to d.{name} --location {place}", "iceberg sync --location"),
    "EXPORT": sql(OUT, "EXPORT TABLE d.source TO '{place}'"),

    "INSERT OVERWRITE DIRECTORY": sql(R, "INSERT OVERWRITE DIRECTORY '{place}' SELECT 1"),
    "INSERT OVERWRITE LOCAL DIRECTORY": sql(R, "INSERT OVERWRITE LOCAL DIRECTORY '{place}' SELECT 1", local=True),

    "trash restore, offline": ctl(N, RESTORE + " -e unix:{home}/none", prepare=make_trash, below=True, local=True),
    "compact-dir, offline": ctl(N, "compact-dir {home}/ready --write-ids all --output {place} -e unix:{home}/none"),

    "DROP TABLE": sql(REMOVE, CREATE_OWNING + "DROP TABLE d.{name} PURGE"),
    "TRUNCATE": sql(REMOVE, CREATE_OWNING + "TRUNCATE TABLE d.{name} FORCE"),
    "INSERT OVERWRITE TABLE": sql(REMOVE, CREATE_OWNING + "INSERT OVERWRITE TABLE d.{name} VALUES (1)"),
    "DROP PARTITION": sql(REMOVE, f"CREATE EXTERNAL TABLE d.{{name}} (k int) PARTITIONED BY (p int) {PURGE}; "
                          "ALTER TABLE d.{name} ADD PARTITION (p = 1) LOCATION '{place}'; ALTER TABLE d.{name} DROP PARTITION (p = 1)"),
    "LOAD DATA": sql(REMOVE, "SET skep.load.move = true; CREATE TEMPORARY TABLE {name} (k int) STORED AS TEXTFILE; "
                     "LOAD DATA INPATH '{place}' INTO TABLE {name}"),
    "drop_table": thrift(REMOVE, drop_table),
    "truncate_table": thrift(REMOVE, truncate_table),
    "drop_partition": thrift(REMOVE, drop_partition),
    "drop_database": thrift(REMOVE, drop_database),
}

# The other arguments of the manual's commands that name a directory or a file.
WITHOUT_CELLS = {
    "only read": [
        "--tls-ca", "--tls-cert", "--tls-key", "--token-file", "--to-tls-ca", "--to-tls-cert", "--to-tls-key", "--to-token-file",
        "--metastore-ca", "--keytab", "--rest-ca", "--rest-token-file", "--rest-credential-file", "--metastore-db-ca",
        "--metastore-db-password-file", "--kafka-config", "--ddl", "import --write-ids", "import --metastore",
        "sql --file", "ingest files", "load files",
        "dump directory", "orc file", "check directory", "compact-dir directory", "trash list table", "repair --from",
        "upgrade-check directory", "convert-config file", "move warehouse warehouse",
        "assess directory", "assess --write-ids", "assess --metastore"],
    "only writes one file, without a server, and not into a table that it has assessed": ["assess --html"],
    "only takes files out of the trash there": ["trash restore table"],
    "only writes the marker of one of warehouse.roots": ["accept-warehouse root"],
    "only adds a line to the server's file of tokens": ["token create --file"],
    "must be empty, or a local warehouse": ["--endpoint", "skepd local directory"],
    "only records where `move` has put a table": ["skepd restore --moved"],
}
