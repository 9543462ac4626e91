"""Helpers for tasks and threads."""

import _thread
import asyncio
import concurrent.futures
import logging
import sys
import threading
import time
from collections.abc import Callable, Coroutine
from types import CodeType
from typing import Any, TypeVar

Result = TypeVar("Result")

log = logging.getLogger("wamp_service")
# Returns 0 unless a thread runs beside the main one. Unlike threading.active_count, it is cheap enough for each value.
has_threads: Callable[[], int] = _thread._count

# A task that never has to wait yields to the event loop after this many seconds, so that a lease is renewed.
_TIME_SLICE = 0.001


async def wait_any(*events: asyncio.Event, timeout: float | None = None) -> None:
    """Waits until one of the events is set, or the timeout has passed."""
    if any(event.is_set() for event in events):
        return
    waits = [asyncio.ensure_future(event.wait()) for event in events]
    try:
        await asyncio.wait(waits, timeout=timeout, return_when=asyncio.FIRST_COMPLETED)
    finally:
        for wait in waits:
            wait.cancel()


async def cancel(*tasks: "asyncio.Future[Any]") -> None:
    """Cancels tasks and waits for their end."""
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, return_exceptions=True)


def discard_error(future: "asyncio.Future[Any]") -> None:
    """Keeps asyncio from logging that the exception of a done future was never retrieved. Awaiting still raises it."""
    if not future.cancelled():
        future.exception()


def own_task(code: CodeType) -> "asyncio.Task[Any] | None":
    """Returns the current task, if it was created directly for the coroutine function with code."""
    task = asyncio.current_task()
    return task if task and getattr(task.get_coro(), "cr_code", None) is code else None


def is_foreign_cancellation() -> bool:
    """Reports whether a CancelledError comes from something that the task awaited, and not from canceling the task.

    Python 3.10 cannot tell the two apart.
    """
    task = asyncio.current_task()
    return sys.version_info >= (3, 11) and task is not None and not task.cancelling()


def has_ready_callbacks(loop: asyncio.AbstractEventLoop) -> bool:
    """Reports whether a loop may have more to run before it waits for input.

    asyncio has no public way to ask. The answer is always true for other loops, such as uvloop.
    """
    return bool(getattr(loop, "_ready", True))


def is_standard_loop(loop: asyncio.AbstractEventLoop) -> bool:
    """Reports whether a loop is asyncio's own, whose transports pass each write to the socket at once."""
    return isinstance(loop, asyncio.BaseEventLoop)


class TimeSlice:
    """Lets a task with many short steps skip the passes of the event loop in which nothing else would run."""

    def __init__(self) -> None:
        self._loop = asyncio.get_running_loop()
        self._end = time.monotonic() + _TIME_SLICE

    def is_over(self) -> bool:
        """Reports whether the task has to await renew. What a step has started thus runs before the next step."""
        return has_ready_callbacks(self._loop) or time.monotonic() > self._end

    async def renew(self) -> None:
        await asyncio.sleep(0)
        self._end = time.monotonic() + _TIME_SLICE


def running_loop() -> asyncio.AbstractEventLoop | None:
    try:
        return asyncio.get_running_loop()
    except RuntimeError:
        return None


def on_loop(
    loop: asyncio.AbstractEventLoop | None, coroutine: Coroutine[Any, Any, Result]
) -> Coroutine[Any, Any, Result]:
    """Returns a coroutine that runs another on loop, which may be another thread's.

    If loop is None or closed, it runs on the current one.
    """
    if not loop or loop is asyncio.get_running_loop() or loop.is_closed():
        return coroutine
    return _on_other_loop(loop, coroutine)


async def _on_other_loop(loop: asyncio.AbstractEventLoop, coroutine: Coroutine[Any, Any, Result]) -> Result:
    return await asyncio.wrap_future(asyncio.run_coroutine_threadsafe(coroutine, loop))


async def in_daemon_thread(function: Callable[[], Result], name: str) -> Result:
    """Runs function in a new daemon thread. Unlike with asyncio.to_thread, a hang does not block the program's exit."""
    result: concurrent.futures.Future[Result] = concurrent.futures.Future()

    def run() -> None:
        if not result.set_running_or_notify_cancel():
            return
        try:
            result.set_result(function())
        except StopIteration as error:  # an asyncio future cannot hold StopIteration
            result.set_exception(RuntimeError(f"function raised {error!r}"))
        except Exception as error:
            result.set_exception(error)

    threading.Thread(target=run, name=name, daemon=True).start()
    return await asyncio.wrap_future(result)


def block_on(loop: asyncio.AbstractEventLoop, coroutine: Coroutine[Any, Any, Result]) -> Result:
    """Runs a coroutine on the loop of another thread. An exception such as KeyboardInterrupt cancels it."""
    result = asyncio.run_coroutine_threadsafe(coroutine, loop)
    try:
        while not concurrent.futures.wait([result], timeout=1).done and not result.cancelled():
            if loop.is_closed() and not result.done():
                raise RuntimeError("the event loop of the Service was closed")
        return result.result()
    finally:
        if not loop.is_closed():
            result.cancel()
