"""Helpers for tasks and threads."""

import asyncio
import contextlib
import contextvars
import functools
import inspect
import logging
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import Executor
from typing import Any

log = logging.getLogger("wamp_service")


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


async def invoke(
    threads: Executor, function: Callable[..., Any], args: Sequence[Any], kwargs: Mapping[str, Any]
) -> Any:
    """Calls a user's function: a coroutine function on the event loop, and any other in a thread."""
    if inspect.iscoroutinefunction(function) or inspect.isasyncgenfunction(function):
        result = function(*args, **kwargs)
    else:
        result = await in_thread(threads, functools.partial(function, *args, **kwargs))
    return await result if inspect.isawaitable(result) else result


async def in_thread(threads: Executor, function: Callable[[], Any]) -> Any:
    """Runs a function in a thread. A thread cannot be interrupted, so a cancellation waits for its end."""
    work = threads.submit(contextvars.copy_context().run, _with_ordinary_errors, function)
    result = asyncio.wrap_future(work)
    try:
        return await asyncio.shield(result)
    except asyncio.CancelledError:
        work.cancel()
        while not result.done():
            with contextlib.suppress(asyncio.CancelledError):
                await asyncio.wait([result])
        raise


def _with_ordinary_errors(function: Callable[[], Any]) -> Any:
    """Converts StopIteration, which would leave the future pending, and SystemExit, which would end the event loop."""
    try:
        return function()
    except (StopIteration, SystemExit) as error:
        raise RuntimeError(f"function raised {error!r}") from error
