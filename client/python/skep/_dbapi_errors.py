"""The exceptions of PEP 249, and which of them stands for each of Skep's errors."""

from skep import _errors


class Error(_errors.Error):
    """Has `reason` and `metadata`. If it stands for another `skep.Error`, that one is its `__cause__`."""


class InterfaceError(Error):
    """The connection or cursor is closed."""


class DatabaseError(Error):
    """The base of the errors of statements and transactions."""


class DataError(DatabaseError):
    """A value does not fit its type."""


class OperationalError(DatabaseError):
    """A conflict, a timeout, a denied access, or a failure of the server or the storage."""


class IntegrityError(DatabaseError):
    """A row violates a constraint."""


class InternalError(DatabaseError):
    """A fault in Skep."""


class ProgrammingError(DatabaseError):
    """The statement or its parameters are wrong, or it cannot run now."""


class NotSupportedError(DatabaseError):
    """Skep lacks the statement, type or format."""


_BY_REASON: dict[str, type[Error]] = {
    "ALREADY_EXISTS": ProgrammingError,
    "INTERNAL": InternalError,
    "INVALID_REQUEST": ProgrammingError,
    "LOCATION_NOT_ALLOWED": ProgrammingError,
    "NO_SUCH_DATABASE": ProgrammingError,
    "NO_SUCH_PARTITION": ProgrammingError,
    "NO_SUCH_TABLE": ProgrammingError,
    "NOT_SUPPORTED": NotSupportedError,
    "OPERATION_NOT_ALLOWED": ProgrammingError,
    "TABLE_NOT_TRANSACTIONAL": ProgrammingError,
    "VALUE_OUT_OF_RANGE": DataError,
}


def translate(error: _errors.Error) -> Error:
    kind = IntegrityError if "constraint" in error.metadata else _BY_REASON.get(error.reason, OperationalError)
    message = str(error)
    if error.metadata.get("needs") == "autocommit":  # here a write after COMMIT begins another transaction
        message += ", with autocommit on and in a single statement"
    return kind(message, error.reason, error.metadata)
