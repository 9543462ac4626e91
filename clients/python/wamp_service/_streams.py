"""Reads the partial results of a call."""

import asyncio
import time
from collections.abc import Callable, Coroutine
from typing import Any

from ._backlog import Backlog
from ._calls import Call, value_of
from ._errors import CANCELED, CallError
from ._messages import Message
from ._tasks import cancel

END = object()
# A reader that always finds items waiting yields to the event loop after this many seconds, so that a lease is renewed.
_YIELD_INTERVAL = 0.02


class Stream:
    """The partial results that a reader has not taken yet. Its methods run on the service's event loop.

    When the queue is half full, the session stops reading its socket if it can. A full queue fails the call.
    """

    def __init__(self, call: Call, perform: Callable[[Call], Coroutine[Any, Any, Any]], limit: int) -> None:
        call.on_progress = self._receive
        self._call = call
        self._perform = perform
        self._items: Backlog[None] = Backlog(call.codec, limit)
        self._changed = asyncio.Event()
        self._calling: asyncio.Task[Any] | None = None
        self._ended = False  # the reader has got the final result
        self._yield_at = 0.0  # the monotonic time after which next yields to the event loop
        self._yielding = False  # true while next() yields to the event loop
        # The bytes that are queued only because next() has yielded. They do not count toward the limit, so yielding
        # cannot fail a reader. They are at most half of the limit, plus the data that one iteration of the loop reads.
        self._read_ahead = 0

    async def next(self) -> Any:
        """Returns the next partial result, then the result unless that is None, and then END."""
        if not self._calling:
            self._calling = asyncio.create_task(self._perform(self._call))
            self._calling.add_done_callback(lambda _: self._changed.set())
        while not self._items and not self._calling.done():
            self._changed.clear()
            await self._changed.wait()
            self._yield_at = time.monotonic() + _YIELD_INTERVAL
        # Yield to the event loop now and then, but not while the queue is half full: each pass of the loop reads more
        # items, so not yielding slows the sender down.
        if time.monotonic() > self._yield_at and (self._calling.done() or not self._items.half_full):
            await self._yield_to_loop()
        if self._items:
            _, result = self._items.pop()
            self._read_ahead = min(self._read_ahead, self._items.size)
            self._call.set_reader_lagging(self._items.half_full)
            return value_of(result)
        final = None if self._ended else self._calling.result()
        self._ended = True
        return END if final is None else final

    async def close(self) -> None:
        if self._calling and self._calling.done() and not self._calling.cancelled():
            self._calling.exception()  # discards an error that follows the last item read
        elif self._calling:
            await cancel(self._calling)

    async def _yield_to_loop(self) -> None:
        self._yielding = True
        try:
            await asyncio.sleep(0)
        finally:
            self._yielding = False
        self._yield_at = time.monotonic() + _YIELD_INTERVAL

    def _receive(self, result: Message, data: bytes) -> None:
        size_before = self._items.size
        if size_before - self._read_ahead >= self._items.limit:
            self._call.abort(CallError(CANCELED, [f"the reader of {self._call.uri} is {self._items.describe_limit()}"]))
            return
        self._items.push(None, data, result)
        if self._yielding:
            self._read_ahead += self._items.size - size_before
        self._changed.set()
        if self._items.half_full:
            self._call.set_reader_lagging(True)
