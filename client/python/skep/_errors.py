"""The exceptions. docs/errors.md lists the reasons and their metadata."""

import re
import weakref
from collections.abc import Mapping
from typing import TypeVar

T = TypeVar("T")

# For each session, the option by which skepctl reaches its server.
skepctl_options: weakref.WeakKeyDictionary[object, str] = weakref.WeakKeyDictionary()


class Error(Exception):
    """The base of all of Skep's exceptions.

    Attributes:
        reason: For example "WRITE_CONFLICT". Empty for timeouts and errors of the connection.
        metadata: The variable parts of the message, such as "table" or "column".
    """

    def __init__(self, message: str, reason: str = "", metadata: Mapping[str, str] | None = None) -> None:
        super().__init__(message)
        self.reason = reason
        self.metadata = dict(metadata or {})


class ConflictError(Error):
    """The transaction cannot succeed, but a new one that does the same may."""


class TemporaryError(Error):
    """The same call may succeed later: the server is away or overloaded, or a wait timed out."""


class OutcomeUnknownError(Error):
    """The commit was not answered. Commit again before writing the same rows in another transaction."""


class NotFoundError(Error):
    """There is no such table, partition or compaction."""


class AlreadyExistsError(Error):
    """The name is taken."""


class InvalidArgumentError(Error, ValueError):
    """An argument is wrong, or a value does not fit its column or the type that it is read as."""


class AccessDeniedError(Error):
    """The server did not accept the credentials, or the user lacks the role."""


class CompactionError(Error):
    """A compaction that was waited for failed, or was refused or cancelled."""


class UnreadFileWarning(UserWarning):
    """A file in the table's directory may hold rows but is not part of the table."""


_BY_STATUS_CODE = {
    "UNAUTHENTICATED": AccessDeniedError,
    "PERMISSION_DENIED": AccessDeniedError,
    "NOT_FOUND": NotFoundError,
    "ALREADY_EXISTS": AlreadyExistsError,
    "INVALID_ARGUMENT": InvalidArgumentError,
    "OUT_OF_RANGE": InvalidArgumentError,
}


def from_status(message: str, code: str, reason: str, metadata: dict[str, str], rerun: bool, retry: bool) -> Error:
    """Makes the exception for a C++ status. The native module calls this."""
    options = set(skepctl_options.copy().values()) or {""}
    option = options.pop() if len(options) == 1 else "-e ENDPOINT "
    message = re.sub(r"`skepctl (?![^`]*(?<![^ ])(-e|--endpoint) )", lambda start: start[0] + option, message)
    if reason == "OUTCOME_UNKNOWN":
        return OutcomeUnknownError(message, reason, metadata)
    kind = ConflictError if rerun else TemporaryError if retry else _BY_STATUS_CODE.get(code, Error)
    return kind(message, reason, metadata)


def invalid(message: str, **metadata: str) -> InvalidArgumentError:
    return InvalidArgumentError(message, "INVALID_REQUEST", metadata)


def choose(field: str, value: str, choices: Mapping[str, T]) -> T:
    if value not in choices:
        raise invalid(f"{field} must be one of {', '.join(map(repr, choices))}, not {value!r}", field=field)
    return choices[value]
