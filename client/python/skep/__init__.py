"""Read and write Hive ACID tables in transactions.

    with skep.connect() as session, session.transaction() as txn:
        txn.insert("sales.orders", frame)
        paid = txn.read("sales.orders", where=[("status", "=", "PAID")]).to_pandas()
"""

from skep import _native
from skep._conditions import Condition
from skep._convert import Data
from skep._errors import (
    AccessDeniedError,
    AlreadyExistsError,
    CompactionError,
    ConflictError,
    Error,
    InvalidArgumentError,
    NotFoundError,
    OutcomeUnknownError,
    TemporaryError,
    UnreadFileWarning,
)
from skep._listings import CompactionInfo, DatabaseInfo, LockInfo, TableInfo, TransactionInfo
from skep._rows import ROW_ID, Rows, read_split
from skep._session import CacheStats, Session, connect, open_warehouse
from skep._sql import SqlResult, SqlWarning
from skep._stream import StreamWriter
from skep._transaction import MergeResult, Transaction

__version__ = _native.version

__all__ = [
    "ROW_ID",
    "AccessDeniedError",
    "AlreadyExistsError",
    "CacheStats",
    "CompactionError",
    "CompactionInfo",
    "Condition",
    "ConflictError",
    "Data",
    "DatabaseInfo",
    "Error",
    "InvalidArgumentError",
    "LockInfo",
    "MergeResult",
    "NotFoundError",
    "OutcomeUnknownError",
    "Rows",
    "Session",
    "SqlResult",
    "SqlWarning",
    "StreamWriter",
    "TableInfo",
    "TemporaryError",
    "Transaction",
    "TransactionInfo",
    "UnreadFileWarning",
    "connect",
    "open_warehouse",
    "read_split",
]
