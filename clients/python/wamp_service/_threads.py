"""Runs synchronous handlers and jobs in threads."""

import asyncio
import contextlib
import contextvars
import functools
import inspect
import queue
import threading
import types
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from ._outbox import flush_outboxes
from ._permits import PermitRequest, Permits, inherit


class _Thread(threading.Thread):
    """Runs the functions in its inbox, and ends at None.

    It starts as a daemon, so that an idle thread does not keep Python from exiting, and a service can still finish its
    handlers at exit. Once it runs, its daemon property returns False, because the threads that a handler starts inherit
    that flag.
    """

    def __init__(self, name: str) -> None:
        self._serving = False
        super().__init__(name=name, daemon=True)
        self.inbox: queue.Queue[Callable[[], None] | None] = queue.Queue()  # eventlet does not patch SimpleQueue

    @property
    def daemon(self) -> bool:  # type: ignore[override]
        return not self._serving

    def run(self) -> None:
        self._serving = True
        while work := self.inbox.get():
            work()
            del work  # so that an idle thread does not keep the last function's arguments alive


def in_handler_thread() -> bool:
    """Reports whether the current thread runs synchronous handlers or jobs."""
    return isinstance(threading.current_thread(), _Thread)


def threads_blocking_exit() -> list[threading.Thread]:
    """Returns the threads for which Python waits at exit."""
    others = [thread for thread in threading.enumerate() if thread is not threading.main_thread()]
    return [thread for thread in others if not thread.daemon and not isinstance(thread, _Thread)]


class Threads:
    """A pool of threads."""

    def __init__(self, limit: int, name: str) -> None:
        self.permits = Permits(limit)
        self._limit = limit
        self._name = name
        self._idle: list[_Thread] = []

    def take(self) -> _Thread:
        if self._idle:
            return self._idle.pop()
        thread = _Thread(self._name)
        thread.start()
        return thread

    def put_back(self, thread: _Thread) -> None:
        if len(self._idle) < self._limit:
            self._idle.append(thread)
        else:
            thread.inbox.put(None)

    def close(self) -> None:
        self._limit = 0
        while self._idle:
            self._idle.pop().inbox.put(None)


class Worker:
    """Runs the synchronous code of one call, event or job (hooks, handler, generator) in one thread and context.

    The thread does nothing else until close, because objects such as SQLite's cursors belong to their thread. It counts
    toward the limit of threads only while a function runs in it, so a generator does not count between its items.
    """

    def __init__(self, threads: Threads, owner: object, transaction_hash: str | None = None) -> None:
        self._threads = threads
        self._owner = owner
        self._outer = inherit(transaction_hash)
        self._thread: _Thread | None = None
        self.context: contextvars.Context | None = None  # the context in which functions run in _thread
        # The thread permit that reserve() has requested. Its source is None once the permit is released.
        self._reserved: PermitRequest | None = None
        self.queued = False  # true while a function waits for a thread permit

    async def invoke(self, function: Callable[..., Any], args: Sequence[Any], kwargs: Mapping[str, Any]) -> Any:
        """Calls a user's function: a coroutine function on the event loop, and any other in the thread."""
        flush_outboxes()
        if _is_coroutine_function(function):
            return await function(*args, **kwargs)
        if inspect.isasyncgenfunction(function):
            return function(*args, **kwargs)
        result = await self.run(functools.partial(function, *args, **kwargs))
        if not inspect.isawaitable(result):
            return result
        if self._reserved:
            self.release_permit()
        else:
            self.close()
        return await result

    async def reserve(self) -> None:
        """Acquires one permit for all following calls of run, and keeps the thread until close.

        If a hook and its handler each queued for a permit, a call would occupy the hook's thread while its handler
        waits.
        """
        if not self._reserved:
            self._reserved = self._threads.permits.request(self._owner, self._outer)
            await self._admission(self._reserved)

    def release_permit(self) -> None:
        """Releases the reserved permit, so that each following call of run acquires its own."""
        if self._reserved:
            self._reserved.end()

    async def run(self, function: Callable[[], Any]) -> Any:
        """Runs a function in the thread. A thread cannot be interrupted, so a cancellation waits for its end."""
        if self._reserved and self._reserved.source:
            return await uninterrupted(self._submit(self._reserved, function))
        claim = self._threads.permits.request(self._owner, self._outer)
        try:
            await self._admission(claim)
            return await uninterrupted(self._submit(claim, function))
        finally:
            claim.end()

    def close(self) -> None:
        if self._reserved:
            self._reserved.end()
        if self._thread:
            self._threads.put_back(self._thread)
            self._thread = None
            self.context = None

    async def _admission(self, claim: PermitRequest) -> None:
        self.queued = True
        await claim.admitted.wait()
        self.queued = False

    def _submit(self, claim: PermitRequest, function: Callable[[], Any]) -> "asyncio.Future[Any]":
        if not self._thread or self.context is None:
            self._thread = self._threads.take()
            self.context = contextvars.copy_context()
        context = self.context
        context.run(claim.enter_thread, self._outer)
        loop = asyncio.get_running_loop()
        result = loop.create_future()

        def work() -> None:
            try:
                settle = functools.partial(result.set_result, context.run(_with_ordinary_errors, function))
            except BaseException as error:
                settle = functools.partial(result.set_exception, error)
            with contextlib.suppress(RuntimeError):  # the loop is closed
                loop.call_soon_threadsafe(settle)

        self._thread.inbox.put(work)
        return result


def _is_coroutine_function(function: Callable[..., Any]) -> bool:
    """Like inspect.iscoroutinefunction, but much faster for a plain async def."""
    if type(function) is types.FunctionType and function.__code__.co_flags & inspect.CO_COROUTINE:
        return True
    return inspect.iscoroutinefunction(function)


async def uninterrupted(result: "asyncio.Future[Any]") -> Any:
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
