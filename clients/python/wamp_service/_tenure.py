"""Runs the function of Service.while_active once, from its load to its save."""

import asyncio
import contextlib
import inspect
from collections.abc import AsyncIterator, Callable
from contextvars import ContextVar
from typing import Any

from ._threads import Threads, Worker

StateFunction = Callable[[], Any]


def check_state_function(function: StateFunction) -> None:
    unwrapped = inspect.unwrap(function)
    if not inspect.isasyncgenfunction(unwrapped) and not inspect.isgeneratorfunction(unwrapped):
        raise TypeError("while_active takes a generator function that loads, yields once, and saves")


class Tenure:
    """The function runs in one task, so that a `with` block can enclose its yield."""

    def __init__(self, function: StateFunction, term: int, current: ContextVar[Any]) -> None:
        self.term = term  # the value of Service.term in the function
        self.loaded = asyncio.Event()
        self.ended = asyncio.Event()
        self.saving = False
        self.dropped = False
        self.error: BaseException | None = None  # why the load, the save or the clean-up has failed
        self._save_due = asyncio.Event()
        self._task = asyncio.create_task(self._run(function, current))
        self._task.add_done_callback(self._on_done)

    def save(self) -> None:
        self.saving = True
        self._save_due.set()

    def drop(self) -> None:
        """Cancels the function wherever it is. A function in a thread first finishes its load or save."""
        if not self.dropped:
            self.dropped = True
            self._task.cancel()

    async def _run(self, function: StateFunction, current: ContextVar[Any]) -> None:
        current.set(self)
        is_async = inspect.isasyncgenfunction(inspect.unwrap(function))
        async with contextlib.asynccontextmanager(function)() if is_async else _in_thread(function):
            self.loaded.set()
            await self._save_due.wait()

    def _on_done(self, task: "asyncio.Task[None]") -> None:
        try:
            task.result()
        except asyncio.CancelledError as error:
            self.error = None if self.dropped else error
        except Exception as error:
            self.error = error
        self.ended.set()


@contextlib.asynccontextmanager
async def _in_thread(function: StateFunction) -> AsyncIterator[None]:
    """Runs a synchronous generator in a thread of its own, because objects such as SQLite's belong to their thread."""
    generator = function()
    steps = contextlib.contextmanager(lambda: generator)()
    threads = Threads(1, "wamp-state")
    with contextlib.closing(threads), contextlib.closing(Worker(threads, function)) as worker:
        try:
            await worker.run(steps.__enter__)
            yield
            await worker.run(lambda: steps.__exit__(None, None, None))
        finally:
            await worker.run(generator.close)
