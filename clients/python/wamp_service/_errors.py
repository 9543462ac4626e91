"""The error of a failed request."""

import secrets
from collections.abc import Mapping, Sequence
from typing import Any

from autobahn.wamp.exception import ApplicationError

from ._tasks import log

CANCELED = "wamp.error.canceled"
TIMEOUT = "wamp.error.timeout"
NOT_CONNECTED = "wamp.error.not_connected"
SESSION_LOST = "wamp.error.session_lost"
UNAVAILABLE = "wamp.error.unavailable"
AUTHENTICATION_DENIED = "wamp.error.authentication_denied"
AUTHENTICATION_FAILED = "wamp.error.authentication_failed"
NO_SUCH_PROCEDURE = "wamp.error.no_such_procedure"
NO_SUCH_REGISTRATION = "wamp.error.no_such_registration"
NO_AVAILABLE_CALLEE = "wamp.error.no_available_callee"
FEATURE_NOT_SUPPORTED = "wamp.error.feature_not_supported"
RUNTIME_ERROR = "wamp.error.runtime_error"
INVALID_ARGUMENT = "wamp.error.invalid_argument"
INVALID_PAYLOAD = "wamp.error.invalid_payload"
PAYLOAD_SIZE_EXCEEDED = "wamp.error.payload_size_exceeded"


class CallError(ApplicationError):
    """A call or publication has failed.

    It is an `ApplicationError`, and `args` has the error's positional arguments.
    """

    error: str
    """The error's URI."""
    kwargs: dict[str, Any]
    """The error's keyword arguments."""

    def __init__(
        self,
        error: str,
        args: Sequence[Any] = (),
        kwargs: Mapping[str, Any] | None = None,
        not_executed: bool = False,
    ) -> None:
        super().__init__(error, *args)
        self.kwargs = dict(kwargs or {})
        self.not_executed = not_executed
        """True only if it is certain that no callee has received the call."""

    def __str__(self) -> str:
        return ": ".join([self.error, *map(str, self.args)])

    def __reduce__(self) -> tuple[Any, ...]:
        """Lets pickle and copy restore the error. By default they would pass args to the constructor."""
        return _restore, (type(self), self.args), self.__dict__


def _restore(kind: type[CallError], args: tuple[Any, ...]) -> CallError:
    error: CallError = kind.__new__(kind)
    error.args = args
    return error


class SessionLostError(CallError):
    """The session ended before the answer. The same URI from a callee results in a plain CallError."""

    def __init__(self, cause: str, not_executed: bool) -> None:
        super().__init__(SESSION_LOST, [cause], not_executed=not_executed)


def is_connection_error(error: CallError) -> bool:
    """Reports whether a request has failed because the connection was lost or missing."""
    return isinstance(error, SessionLostError) or error.error == NOT_CONNECTED


class PayloadError(Exception):
    """A message cannot be sent. `error` is INVALID_PAYLOAD or PAYLOAD_SIZE_EXCEEDED.

    cause is an exception from converting a value. Its text can quote that value, so a peer gets only `reason`.
    """

    def __init__(self, error: str, reason: str, cause: Exception | None = None) -> None:
        super().__init__(f"{reason}: {cause}" if cause else reason)
        self.error = error
        self.reason = reason

    def for_caller(self) -> Exception:
        """Returns the exception to raise from the call or publication whose arguments cannot be sent."""
        text = f"the arguments cannot be sent: {self}"
        return TypeError(text) if self.error == INVALID_PAYLOAD else CallError(self.error, [text], not_executed=True)


class UnsendableError(TypeError):
    """A value has no form in WAMP. The text names types, and quotes no data."""


def log_failure(procedure: str, error: BaseException) -> str:
    """Logs an unexpected error of a handler, and returns the text for its caller.

    The error's own text can hold secrets, so the caller gets only a reference to the log line.
    """
    reference = secrets.token_hex(6)
    log.error("the handler of %s failed (reference %s)", procedure, reference, exc_info=error)
    return f"the handler failed (reference {reference})"
