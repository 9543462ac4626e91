"""Blocking calls, for programs without an event loop."""

import asyncio
import contextlib
import contextvars
import os
import selectors
import sys
import threading
from collections.abc import AsyncGenerator, Callable, Generator, Iterator, Mapping
from typing import Any, Protocol, TypeVar, overload

from ._addressed import Outcome
from ._run import Run
from ._sync_streams import Block, read_blocking
from ._tasks import running_loop

Result = TypeVar("Result")

# After the service has stopped, its loop runs at most this long for the threads that wait for an answer.
_LINGER = 1.0


class Requests(Protocol):
    """The async methods of a Service for which Sync has a blocking form."""

    async def call(self, uri: str, /, *args: Any, **options: Any) -> Any: ...

    async def call_all(self, uri: str, /, *args: Any, **options: Any) -> list[Outcome]: ...

    def stream(self, uri: str, /, *args: Any, **options: Any) -> AsyncGenerator[Any, None]: ...

    async def publish(self, topic: str, /, *args: Any, **kwargs: Any) -> None: ...


class Sync:
    """`Service.sync`: blocking forms of `call`, `call_all`, `stream` and `publish`.

    The first use in a process starts the Service, unless it was started.
    """

    def __init__(self, service: Requests, block: Block) -> None:
        self._service = service
        self._block = block

    @overload
    def call(
        self,
        uri: str,
        /,
        *args: Any,
        returns: type[Result],
        idempotent: bool = ...,
        timeout: float | None = ...,
        transaction_hash: str | None = ...,
        kwargs: Mapping[str, Any] | None = ...,
        **more: Any,
    ) -> Result: ...

    @overload
    def call(
        self,
        uri: str,
        /,
        *args: Any,
        returns: Any = ...,
        idempotent: bool = ...,
        timeout: float | None = ...,
        transaction_hash: str | None = ...,
        kwargs: Mapping[str, Any] | None = ...,
        **more: Any,
    ) -> Any: ...

    def call(self, uri: str, /, *args: Any, **options: Any) -> Any:
        """Like Service.call."""
        return self._block(self._service.call(uri, *args, **options))

    def call_all(self, uri: str, /, *args: Any, **options: Any) -> list[Outcome]:
        """Like Service.call_all."""
        outcomes: list[Outcome] = self._block(self._service.call_all(uri, *args, **options))
        return outcomes

    @overload
    def stream(
        self,
        uri: str,
        /,
        *args: Any,
        returns: type[Result],
        idempotent: bool = ...,
        timeout: float | None = ...,
        transaction_hash: str | None = ...,
        kwargs: Mapping[str, Any] | None = ...,
        **more: Any,
    ) -> Generator[Result, None, None]: ...

    @overload
    def stream(
        self,
        uri: str,
        /,
        *args: Any,
        returns: Any = ...,
        idempotent: bool = ...,
        timeout: float | None = ...,
        transaction_hash: str | None = ...,
        kwargs: Mapping[str, Any] | None = ...,
        **more: Any,
    ) -> Generator[Any, None, None]: ...

    def stream(self, uri: str, /, *args: Any, **options: Any) -> Generator[Any, None, None]:
        """Like Service.stream. The call begins with the iteration, and closing the generator cancels it."""
        return read_blocking(self._service.stream(uri, *args, **options), self._block)

    def publish(self, topic: str, /, *args: Any, **kwargs: Any) -> None:
        """Like Service.publish."""
        self._block(self._service.publish(topic, *args, **kwargs))


def start_in_thread(run: Run) -> Callable[[], None]:
    """Starts a run on a new event loop, and returns the function that starts the loop's thread.

    The thread is a daemon, and ends with the run. Starting it can switch greenlets, so no lock may be held then.
    """
    # An epoll instance would be shared with forked processes, whose exit could remove this process's sockets from it.
    loop = asyncio.SelectorEventLoop(getattr(selectors, "PollSelector", selectors.SelectSelector)())
    try:
        # Use an empty context, so that handlers do not inherit the variables of the request that starts the service.
        contextvars.Context().run(run.start, loop)
    except BaseException:
        loop.close()
        raise
    return threading.Thread(target=_serve, args=[run, loop], name="wamp-service", daemon=True).start


def _serve(run: Run, loop: asyncio.AbstractEventLoop) -> None:
    assert run.task
    try:
        with _isolate_from_greenlets(loop):
            loop.run_until_complete(run.task)
            remaining = asyncio.all_tasks(loop)
            if remaining:
                loop.run_until_complete(asyncio.wait(remaining, timeout=_LINGER))
    finally:
        loop.close()


@contextlib.contextmanager
def _isolate_from_greenlets(loop: asyncio.AbstractEventLoop) -> Iterator[None]:
    """Gives the loop a thread to itself, also where gevent or eventlet have made that thread a greenlet.

    asyncio keeps the running loop for each real thread. Other greenlets must not see this loop: they would be treated
    as async code, in which blocking calls are refused, by Django's database layer too.
    """
    greenlet = sys.modules.get("greenlet")
    own = greenlet.getcurrent() if greenlet else None
    if not greenlet or own is None or own.parent is None:
        asyncio.set_event_loop(loop)
        yield
        return
    process = os.getpid()
    other = running_loop()  # the running loop to restore at the next switch to or from this greenlet

    def trace(event: str, switch: tuple[object, object]) -> None:
        nonlocal other
        if own in switch and switch[0] is not switch[1]:
            running = running_loop()
            asyncio.events._set_running_loop(other)
            other = running
        if previous:
            previous(event, switch)

    def select(timeout: float | None = None) -> Any:
        ready = plain_select(timeout)
        # Unlike a thread, a greenlet survives a fork. Block it forever in the child, which must not run this loop.
        if os.getpid() != process:
            threading.Event().wait()
        return ready

    selector = loop._selector  # type: ignore[attr-defined]
    plain_select = selector.select
    selector.select = select
    asyncio.events._set_running_loop(None)
    previous = greenlet.settrace(trace)
    try:
        yield
    finally:
        own = None
        asyncio.events._set_running_loop(other)
        if greenlet.gettrace() is trace:
            greenlet.settrace(previous)
