"""A dialect for SQLAlchemy 2, and so for the database functions of pandas and Polars.

    engine = sqlalchemy.create_engine("skep:///lake")             # a local warehouse
    engine = sqlalchemy.create_engine("skep://host:7083/sales")   # a server, and the default database
"""

import functools
import itertools
import os
import re
import sys
from collections.abc import Callable
from pathlib import Path
from types import ModuleType
from typing import Any

from sqlalchemy import exc, util
from sqlalchemy.dialects import registry
from sqlalchemy.engine import default, reflection
from sqlalchemy.sql import sqltypes

import skep
from skep import _hive_types, dbapi
from skep._dbapi_errors import translate
from skep._sqlalchemy_compiler import DefinitionCompiler, Preparer, StatementCompiler, TypeCompiler, quoted_text

__all__ = ["SkepDialect", "insert_frame"]

_TYPES: dict[str, Callable[..., Any]] = {
    "boolean": sqltypes.BOOLEAN,
    "tinyint": sqltypes.SMALLINT,
    "smallint": sqltypes.SMALLINT,
    "int": sqltypes.INTEGER,
    "bigint": sqltypes.BIGINT,
    "float": sqltypes.FLOAT,
    "double": sqltypes.DOUBLE,
    "decimal": sqltypes.DECIMAL,
    "string": sqltypes.String,
    "varchar": sqltypes.VARCHAR,
    "char": sqltypes.CHAR,
    "binary": sqltypes.LargeBinary,
    "date": sqltypes.DATE,
    "timestamp": sqltypes.TIMESTAMP,
    _hive_types.ZONED_TIMESTAMP: lambda: sqltypes.TIMESTAMP(timezone=True),
}
_OPTIONS: dict[str, Callable[[Any], Any]] = {"timeout": float, "lock_timeout": float, "cache_bytes": int, "autocommit": util.asbool}
_SNAPSHOT_LEVELS = ("SNAPSHOT", "SERIALIZABLE")
_NAME = r"`((?:[^`]|``)*)`"


def _names_in(text: str) -> list[str]:
    return [name.replace("``", "`") for name in re.findall(_NAME, text)]


def _frame_of(table: Any) -> Any:
    """The columns that pandas' `SQLTable` writes."""
    return table.frame.reset_index(drop=True) if table.index is None else table.frame.rename_axis(table.index).reset_index()


@functools.cache
def _keep_nanoseconds(pandas_table: Any) -> None:
    """`to_sql` cuts timestamps before any dialect sees them, and has no hook for that. Other databases are not affected."""
    original = pandas_table.insert_data

    def insert_data(table: Any) -> Any:
        names, columns = original(table)
        if isinstance(getattr(table.pd_sql.con, "dialect", None), SkepDialect):
            for index, (_, values) in enumerate(_frame_of(table).items()):
                if values.dtype.kind == "M" and "[ns" in str(values.dtype) and values.dt.nanosecond.any():
                    columns[index] = values.astype(object).where(values.notna(), None).to_numpy()
        return names, columns

    pandas_table.insert_data = insert_data


def insert_frame(table: Any, connection: Any, keys: list[str], _rows: object) -> int:
    """A `method` for pandas' `to_sql`, which writes the frame by columns, with the conversions of `Transaction.insert`."""
    if getattr(table, "skep_has_written", False):  # the first chunk stands for all
        return 0
    table.skep_has_written = True
    name = connection.dialect.identifier_preparer.format_table(table.table)
    return int(connection.connection.dbapi_connection._insert(name, _frame_of(table).set_axis(keys, axis="columns")))


class SkepDialect(default.DefaultDialect):
    """A schema is one of Skep's databases. The options of the URL are those of `skep.dbapi.connect`.

    An example is `skep://?endpoint=unix:/run/skep/skepd.sock&database=sales`. A local warehouse stays open until
    `engine.dispose()`.

    At the default `isolation_level`, READ COMMITTED, each query before a transaction's first write has a snapshot of its own.
    With SNAPSHOT or SERIALIZABLE, the first query begins the transaction. The fourth level is AUTOCOMMIT.

    Reflection gives tables, views, columns, comments and constraints. SQLAlchemy's suite for dialects passes, with these
    features left out:

    - Names are in lower case, and those of tables have only letters, digits and underscores.
    - Keys are stored but not enforced, no column generates its values, and `CREATE INDEX` does nothing.
    - There is no type for a time of day. Arrays, maps and structs are reflected without a type, and JSON is stored as a string.
    - There are no sequences, savepoints, `RETURNING` or `WITH RECURSIVE`, and no expressions in `LIMIT`.
    - A transaction cannot create, alter or drop a table after its first write, or with SNAPSHOT or SERIALIZABLE its first query.
    """

    name = driver = "skep"
    preparer = Preparer
    statement_compiler = StatementCompiler
    ddl_compiler = DefinitionCompiler
    type_compiler_cls = TypeCompiler
    max_identifier_length = 128
    supports_statement_cache = True
    supports_native_boolean = supports_native_decimal = returns_native_bytes = True
    supports_multivalues_insert = supports_default_metavalue = True
    supports_comments = inline_comments = True
    supports_empty_insert = postfetch_lastrowid = div_is_floordiv = False
    _json_serializer = _json_deserializer = None
    _last_asked = ""  # of `has_table`. pandas then looks for the table's name, with its capitals, among all names.

    @classmethod
    def import_dbapi(cls) -> ModuleType:
        return dbapi

    def create_connect_args(self, url: Any) -> tuple[list[Any], dict[str, Any]]:
        if url.password is not None:
            raise exc.ArgumentError("Skep has no passwords; add ?token_file=PATH to the URL")
        options = {name: _OPTIONS.get(name, lambda text: text)(value) for name, value in url.query.items()}
        if url.username:
            options["user"] = url.username
        if url.host:
            options["endpoint"] = f"[{url.host}]:{url.port or 7083}" if ":" in url.host else f"{url.host}:{url.port or 7083}"
        if url.database and "endpoint" in options:
            options["database"] = url.database
        elif url.database:
            options["endpoint"] = Path(os.path.abspath(os.path.expanduser(url.database)))
        return [], options

    def do_execute(self, cursor: Any, statement: str, parameters: Any, context: Any = None) -> None:
        if statement:
            cursor.execute(statement, parameters)

    def do_commit(self, dbapi_connection: Any) -> None:
        """pandas also commits after an error, which this one would hide."""
        try:
            dbapi_connection.commit()
        except dbapi.OperationalError as error:
            if error.reason == "TXN_ABORTED" and isinstance(error.__cause__, skep.Error):
                raise translate(error.__cause__) from None
            raise

    def is_disconnect(self, e: Exception, connection: Any, cursor: Any) -> bool:
        return isinstance(e, dbapi.InterfaceError) and "connection is closed" in str(e)

    def get_isolation_level_values(self, dbapi_conn: Any) -> list[Any]:
        return ["READ COMMITTED", *_SNAPSHOT_LEVELS, "AUTOCOMMIT"]

    def get_isolation_level(self, dbapi_connection: Any) -> Any:
        return dbapi_connection._isolation or "READ COMMITTED"

    def get_default_isolation_level(self, dbapi_conn: Any) -> Any:
        """The pool returns each connection to this level, so it must include the URL's `autocommit`."""
        return "AUTOCOMMIT" if dbapi_conn.autocommit else self.get_isolation_level(dbapi_conn)

    def set_isolation_level(self, dbapi_connection: Any, level: str) -> None:
        dbapi_connection.autocommit = level == "AUTOCOMMIT"
        dbapi_connection._isolation = level if level in _SNAPSHOT_LEVELS else None

    def detect_autocommit_setting(self, dbapi_conn: Any) -> bool:
        return bool(dbapi_conn.autocommit)

    def _get_server_version_info(self, connection: Any) -> tuple[int, ...]:
        return tuple(map(int, re.findall(r"\d+", skep.__version__)))

    def _get_default_schema_name(self, connection: Any) -> str:
        return str(connection.exec_driver_sql("SELECT current_database()").scalar())

    @reflection.cache
    def get_schema_names(self, connection: Any, **_: Any) -> list[str]:
        return list(connection.exec_driver_sql("SHOW DATABASES").scalars())

    def _show(self, connection: Any, what: str, schema: str | None, like: str = "*") -> list[str]:
        """An error would roll the transaction back, so this and `_describe` first see whether their subject exists."""
        if schema is not None and schema.lower() not in self.get_schema_names(connection):
            return []
        place = "" if schema is None else f"IN {self.identifier_preparer.quote_schema(schema)}"
        return list(connection.exec_driver_sql(f"SHOW {what} {place} LIKE {quoted_text(like)}").scalars())

    @reflection.cache
    def get_table_names(self, connection: Any, schema: str | None = None, **options: Any) -> list[str]:
        views = set(self.get_view_names(connection, schema, **options))
        asked = self._last_asked
        return [asked if name == asked.lower() else name for name in self._show(connection, "TABLES", schema) if name not in views]

    @reflection.cache
    def get_view_names(self, connection: Any, schema: str | None = None, **_: Any) -> list[str]:
        return self._show(connection, "VIEWS", schema)

    @reflection.cache
    def has_table(self, connection: Any, table_name: str, schema: str | None = None, **_: Any) -> bool:
        self._ensure_has_table_connection(connection)
        self._last_asked = table_name
        if pandas_table := getattr(sys.modules.get("pandas.io.sql"), "SQLTable", None):  # `to_sql` always asks this first
            _keep_nanoseconds(pandas_table)
        return table_name.lower() in self._show(connection, "TABLES", schema, table_name.lower())

    def _full_name(self, connection: Any, table: str, schema: str | None, options: dict[str, Any]) -> str:
        if not self.has_table(connection, table, schema, **options):
            raise exc.NoSuchTableError(f"{schema}.{table}" if schema else table)
        return ".".join(map(self.identifier_preparer.quote_identifier, filter(None, (schema, table))))

    @reflection.cache
    def _describe(self, connection: Any, table: str, schema: str | None, **options: Any) -> dict[str, list[Any]]:
        """The rows of DESCRIBE FORMATTED by their headings. That of the columns is empty."""
        rows = connection.exec_driver_sql(f"DESCRIBE FORMATTED {self._full_name(connection, table, schema, options)}").all()
        columns, *parts = (list(part) for has_text, part in itertools.groupby(rows, any) if has_text)
        return {"": columns} | {part[0][0].removeprefix("# "): part[1:] for part in parts}

    def _constraints(self, connection: Any, table: str, schema: str | None, pattern: str, options: Any) -> list[tuple[str, Any]]:
        """The names of those whose text matches, with the matches."""
        rows = self._describe(connection, table, schema, **options).get("Constraints", [])
        return [(name, match) for name, text, _ in sorted(rows) if (match := re.fullmatch(pattern, text, re.DOTALL))]

    def get_columns(self, connection: Any, table_name: str, schema: str | None = None, **options: Any) -> list[Any]:
        required = {match[1] for _, match in self._constraints(connection, table_name, schema, f"{_NAME} NOT NULL", options)}
        defaults = dict(match.groups() for _, match in self._constraints(connection, table_name, schema, f"{_NAME} DEFAULT (.*)", options))
        columns = []
        for name, text, comment in self._describe(connection, table_name, schema, **options)[""]:
            kind, spelled = _hive_types.parse(text), name.replace("`", "``")
            columns.append({"name": name, "type": _TYPES.get(kind.kind, sqltypes.NullType)(*kind.sizes), "comment": comment or None,
                            "nullable": spelled not in required, "default": defaults.get(spelled)})
        return columns

    def get_pk_constraint(self, connection: Any, table_name: str, schema: str | None = None, **options: Any) -> Any:
        for name, match in self._constraints(connection, table_name, schema, "PRIMARY KEY (.*)", options):
            return {"name": name, "constrained_columns": _names_in(match[1])}
        return reflection.ReflectionDefaults.pk_constraint()

    def get_unique_constraints(self, connection: Any, table_name: str, schema: str | None = None, **options: Any) -> list[Any]:
        return [{"name": name, "column_names": _names_in(match[1])}
                for name, match in self._constraints(connection, table_name, schema, "UNIQUE (.*)", options)]

    def get_check_constraints(self, connection: Any, table_name: str, schema: str | None = None, **options: Any) -> list[Any]:
        return [{"name": name, "sqltext": match[1]}
                for name, match in self._constraints(connection, table_name, schema, r"CHECK \((.*)\)", options)]

    def get_foreign_keys(self, connection: Any, table_name: str, schema: str | None = None, **options: Any) -> list[Any]:
        keys: list[Any] = []
        for name, match in self._constraints(connection, table_name, schema, "FOREIGN KEY (.*?) REFERENCES (.*)", options):
            database, parent, *columns = _names_in(match[2])
            keys.append({"name": name, "constrained_columns": _names_in(match[1]), "referred_table": parent, "referred_columns": columns,
                         "referred_schema": None if schema is None and database == self.default_schema_name else database, "options": {}})
        return keys

    def get_indexes(self, connection: Any, table_name: str, schema: str | None = None, **options: Any) -> list[Any]:
        self._full_name(connection, table_name, schema, options)
        return []

    def get_table_comment(self, connection: Any, table_name: str, schema: str | None = None, **options: Any) -> Any:
        details = self._describe(connection, table_name, schema, **options).get("Detailed Table Information", [])
        return {"text": next((value for name, value, _ in details if name == "comment"), None)}

    def get_view_definition(self, connection: Any, view_name: str, schema: str | None = None, **options: Any) -> str:
        name = self._full_name(connection, view_name, schema, options)
        if view_name.lower() not in self.get_view_names(connection, schema, **options):
            raise exc.NoSuchTableError(name)
        return "\n".join(connection.exec_driver_sql(f"SHOW CREATE TABLE {name}").scalars())


registry.register("skep", __name__, "SkepDialect")  # also without the package's metadata
