"""Blocking calls, for programs without an event loop."""

import asyncio
import contextvars
import selectors
import threading
from collections.abc import Callable, Coroutine, Mapping
from typing import TYPE_CHECKING, Any, TypeVar, overload

from ._run import Run

if TYPE_CHECKING:
    from ._service import Service

Result = TypeVar("Result")

# After the service has stopped, its loop runs at most this long for the threads that wait for an answer.
_LINGER = 1.0


class Sync:
    """Blocking forms of call and publish. The first use in a process starts the Service, unless it was started."""

    def __init__(self, service: "Service", block: Callable[[Coroutine[Any, Any, Any]], Any]) -> None:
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

    def publish(self, topic: str, /, *args: Any, **kwargs: Any) -> None:
        """Like Service.publish."""
        self._block(self._service.publish(topic, *args, **kwargs))


def start_in_thread(run: Run) -> None:
    """Starts a run on an event loop in a daemon thread, which ends with the run."""
    # An epoll instance would be shared with forked processes, whose exit could remove this process's sockets from it.
    loop = asyncio.SelectorEventLoop(getattr(selectors, "PollSelector", selectors.SelectSelector)())
    try:
        contextvars.Context().run(run.start, loop)  # handlers must not inherit the request that happens to come first
    except BaseException:
        loop.close()
        raise
    threading.Thread(target=_serve, args=[run, loop], name="wamp-service", daemon=True).start()


def _serve(run: Run, loop: asyncio.AbstractEventLoop) -> None:
    assert run.task
    asyncio.set_event_loop(loop)
    try:
        loop.run_until_complete(run.task)
        remaining = asyncio.all_tasks(loop)
        if remaining:
            loop.run_until_complete(asyncio.wait(remaining, timeout=_LINGER))
    finally:
        loop.close()
