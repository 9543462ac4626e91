"""Reports the error of a main function whose cleanup is canceled.

If main stops its service in a finally block and then awaits something else, Service.run cancels main. An error that
main was raising then survives only as the __context__ of the CancelledError. So does an error that main was handling in
an except block, which is not a failure. The two cases look alike, so the error is logged, and only a SystemExit sets
the exit status.
"""

import asyncio
import sys
from collections.abc import Awaitable, Callable
from contextvars import ContextVar
from typing import Any

from ._errors import NOT_CONNECTED, CallError
from ._tasks import is_foreign_cancellation, log

_current: ContextVar["Program | None"] = ContextVar("wamp_service_main", default=None)


class Program:
    """One run of a main function."""

    def __init__(self, signaled: Callable[[], bool]) -> None:
        self.failure: BaseException | None = None  # the exception that was being handled when main last called stop
        self._signaled = signaled

    async def run(self, main: Awaitable[Any]) -> None:
        _current.set(self)
        # If the event loop was started in an except block, that exception must not be taken for an error of main.
        outer = sys.exc_info()[1]
        try:
            await main
        except asyncio.CancelledError as canceled:
            error = canceled.__context__
            if error is outer or not isinstance(error, Exception | SystemExit):
                if is_foreign_cancellation() and not self._signaled():
                    log.warning("main has awaited something that was canceled", exc_info=True)
                raise
            if error is not self.failure:
                if not self._signaled() and not _is_not_connected(error):
                    log.warning("main was canceled while it handled %s: %s", type(error).__name__, error)
                raise
        else:
            return
        if isinstance(error, SystemExit) and not self._signaled():
            raise error
        log.error("main was canceled during its cleanup after this error; call stop last", exc_info=error)


def note_stop(already_stopping: bool) -> None:
    """Records the exception being handled when main calls stop, unless an earlier stop has caused it."""
    program = _current.get()
    error = sys.exc_info()[1]
    if program and error and not (already_stopping and _is_not_connected(error)):
        program.failure = error


def _is_not_connected(error: BaseException) -> bool:
    return isinstance(error, CallError) and error.error == NOT_CONNECTED
