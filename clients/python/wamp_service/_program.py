"""Records how a main function ends.

If main stops its service in a finally block and then awaits something else for long, Service.run cancels main. An error
that main was raising then survives only as the __context__ of the CancelledError. So does an error that main was
handling in an except block. The two cases look alike, so both are logged and count as a failure.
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

    def __init__(self, signaled: Callable[[], object]) -> None:
        self.task: asyncio.Task[Any] | None = None
        self.returned = False
        self.failed = False  # true if main has ended with an error that was only logged
        self.calls_stop = False  # true once main has called stop, so that it may end by itself
        self.reads_stopping = False  # true once main has read stopping, so that a signal is its regular end
        self.failure: BaseException | None = None  # the exception that was being handled when main last called stop
        self._signaled = signaled

    async def run(self, main: Awaitable[Any]) -> None:
        _current.set(self)
        self.task = asyncio.current_task()
        # If the event loop was started in an except block, that exception must not be taken for an error of main.
        outer = sys.exc_info()[1]
        try:
            await main
        except CallError as stopped:
            if not self._signaled() or not _is_not_connected(stopped):
                raise
            return
        except asyncio.CancelledError as canceled:
            error = canceled.__context__
            if error is outer or not isinstance(error, Exception | SystemExit):
                if is_foreign_cancellation() and not self._signaled():
                    self.failed = True
                    log.warning("main has awaited something that was canceled", exc_info=True)
                raise
            if error is not self.failure:
                if not self._signaled() and not _is_not_connected(error):
                    log.warning("main was canceled while it handled %s: %s", type(error).__name__, error)
                raise
        else:
            self.returned = True
            return
        if isinstance(error, SystemExit) and not self._signaled():
            raise error
        self.failed = True
        log.error("main was canceled during its cleanup after this error; call stop last", exc_info=error)


def note_stop(already_stopping: bool) -> None:
    """Records the exception being handled when main calls stop, unless an earlier stop has caused it."""
    program = _current.get()
    error = sys.exc_info()[1]
    if not program:
        return
    program.calls_stop = program.calls_stop or asyncio.current_task() is program.task
    if error and not (already_stopping and _is_not_connected(error)):
        program.failure = error


def note_stopping_read() -> None:
    program = _current.get()
    if program:
        program.reads_stopping = True


def _is_not_connected(error: BaseException) -> bool:
    return isinstance(error, CallError) and error.error == NOT_CONNECTED
