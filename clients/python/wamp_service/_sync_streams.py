"""Lets a thread without an event loop read a stream."""

import asyncio
import contextlib
import inspect
import os
from collections.abc import AsyncGenerator, Callable, Coroutine, Generator
from typing import Any

from ._errors import CANCELED, CallError
from ._permits import StreamLender
from ._streams import END
from ._threads import in_handler_thread

# Runs a coroutine on the service's event loop, and returns its result.
Block = Callable[[Coroutine[Any, Any, Any]], Any]


class _StreamReader:
    """Takes the items of an async generator on the service's event loop."""

    def __init__(self, items: AsyncGenerator[Any, None]) -> None:
        self._items = items
        self._lender = StreamLender.for_reader()
        self._process = os.getpid()  # the pid of the process that owns the event loop
        # The latest task to advance the generator; only one may run at a time.
        self._step: asyncio.Task[Any] | None = None

    async def next(self) -> Any:
        """Returns the next item, or END."""
        # Without this check, a closed generator would look like a complete stream.
        if inspect.isasyncgen(self._items) and not self._items.ag_frame:
            raise CallError(CANCELED, ["the service has stopped before the stream was read"])
        self._step = asyncio.current_task()
        async with self._lender.lending() if self._lender else contextlib.nullcontext():
            return await anext(self._items, END)

    def close(self) -> None:
        """Cancels the call. It does not block, because the garbage collector can call it in any thread."""
        if self._step and self._process == os.getpid():
            with contextlib.suppress(RuntimeError):  # the loop is closed
                self._step.get_loop().call_soon_threadsafe(self._close_on_loop)

    def _close_on_loop(self) -> None:
        if self._step and not self._step.done():
            self._step.cancel()
        else:
            self._step = asyncio.ensure_future(self._items.aclose())


# The open streams that are read outside handlers and jobs. Only these are canceled at exit, because handlers and jobs
# are allowed to finish.
_outside_handlers: set[_StreamReader] = set()


def read_blocking(items: AsyncGenerator[Any, None], block: Block) -> Generator[Any, None, None]:
    """Yields the items of Service.stream. Closing the generator cancels the call."""
    reading = _StreamReader(items)
    if not in_handler_thread():
        _outside_handlers.add(reading)
    try:
        while (item := block(reading.next())) is not END:
            yield item
    finally:
        _outside_handlers.discard(reading)
        reading.close()


def close_abandoned_streams() -> None:
    """Cancels the streams that an exiting program has left open. A stopping service would wait for their end."""
    for reading in list(_outside_handlers):
        reading.close()
