"""Runs synchronous handlers and jobs in threads.

At most `limit` functions run at once. A function that calls a procedure gives up its place, because the callee may be
a handler of this process that needs one. So that waiting functions do not pile up, each handler also has at most
`limit` calls in threads, not counting those for which a thread of this process waits.
"""

import asyncio
import collections
import contextlib
import contextvars
import functools
import inspect
import queue
import threading
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager
from typing import Any

# The worker in whose thread the asking code runs, or from whose thread it was submitted to an event loop.
_worker: contextvars.ContextVar["Worker | None"] = contextvars.ContextVar("wamp_service_worker", default=None)
# One entry for each open call that a worker has made: its transaction hash.
_awaited: list[str] = []

# A thread runs the functions in its inbox, and ends at None.
_Inbox = queue.SimpleQueue[Callable[[], None] | None]


class Threads:
    """A pool of threads. They are daemons, so that a service can still finish its handlers while Python exits."""

    def __init__(self, limit: int, name: str) -> None:
        self.places = asyncio.Semaphore(limit)
        self.places_of: dict[object, asyncio.Semaphore] = collections.defaultdict(lambda: asyncio.Semaphore(limit))
        self._limit = limit
        self._name = name
        self._idle: list[_Inbox] = []

    def take(self) -> _Inbox:
        if self._idle:
            return self._idle.pop()
        inbox = _Inbox()
        threading.Thread(target=_serve, args=[inbox], name=self._name, daemon=True).start()
        return inbox

    def put_back(self, inbox: _Inbox) -> None:
        if len(self._idle) < self._limit:
            self._idle.append(inbox)
        else:
            inbox.put(None)

    def close(self) -> None:
        self._limit = 0
        while self._idle:
            self._idle.pop().put(None)


def _serve(inbox: _Inbox) -> None:
    while True:
        work = inbox.get()
        if work is None:
            return
        work()
        del work  # an idle thread keeps no arguments alive


class Worker:
    """Runs the steps of one call, event or job, all in the same thread and context.

    The thread does nothing else until close, because objects such as SQLite's cursors belong to their thread.
    """

    def __init__(self, threads: Threads, owner: object, transaction_hash: str | None = None) -> None:
        self._threads = threads
        self._owner = owner
        self._transaction_hash = transaction_hash
        self._loop = asyncio.get_running_loop()
        self._inbox: _Inbox | None = None
        self._context: contextvars.Context | None = None
        self._has_place = False

    async def invoke(self, function: Callable[..., Any], args: Sequence[Any], kwargs: Mapping[str, Any]) -> Any:
        """Calls a user's function: a coroutine function on the event loop, and any other in the thread."""
        if inspect.iscoroutinefunction(function):
            return await function(*args, **kwargs)
        if inspect.isasyncgenfunction(function):
            return function(*args, **kwargs)
        result = await self.run(functools.partial(function, *args, **kwargs))
        if not inspect.isawaitable(result):
            return result
        self.close()
        return await result

    async def run(self, function: Callable[[], Any]) -> Any:
        """Runs a function in the thread. A thread cannot be interrupted, so a cancellation waits for its end."""
        nested = self._transaction_hash in _awaited
        async with contextlib.nullcontext() if nested else self._threads.places_of[self._owner]:
            await self._threads.places.acquire()
            self._has_place = True
            try:
                return await _uninterrupted(self._submit(function))
            finally:
                self._give_up_place()

    def close(self) -> None:
        if self._inbox:
            self._threads.put_back(self._inbox)
            self._inbox = None
            self._context = None

    @contextlib.contextmanager
    def waiting_for(self, transaction_hash: str) -> Iterator[None]:
        with contextlib.suppress(RuntimeError):  # the worker's loop is closed
            self._loop.call_soon_threadsafe(self._give_up_place)
        _awaited.append(transaction_hash)
        try:
            yield
        finally:
            _awaited.remove(transaction_hash)

    def _give_up_place(self) -> None:
        if self._has_place:
            self._has_place = False
            self._threads.places.release()

    def _submit(self, function: Callable[[], Any]) -> "asyncio.Future[Any]":
        if not self._inbox or self._context is None:
            self._inbox = self._threads.take()
            self._context = contextvars.copy_context()
            self._context.run(_worker.set, self)
        context = self._context
        result = self._loop.create_future()

        def work() -> None:
            try:
                settle = functools.partial(result.set_result, context.run(_with_ordinary_errors, function))
            except BaseException as error:
                settle = functools.partial(result.set_exception, error)
            with contextlib.suppress(RuntimeError):  # the loop is closed
                self._loop.call_soon_threadsafe(settle)

        self._inbox.put(work)
        return result


def waiting_for(transaction_hash: str) -> AbstractContextManager[None]:
    """Encloses a call. If a synchronous handler has made it, another one can run meanwhile."""
    worker = _worker.get()
    return worker.waiting_for(transaction_hash) if worker else contextlib.nullcontext()


async def _uninterrupted(result: "asyncio.Future[Any]") -> Any:
    try:
        return await asyncio.shield(result)
    except asyncio.CancelledError:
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
