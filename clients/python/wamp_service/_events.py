"""Runs the handlers of subscriptions."""

import asyncio
from collections import deque
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import Executor
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Any

from autobahn.wamp import message

from ._session import Session
from ._tasks import invoke, log


@dataclass(frozen=True)
class Event:
    """The event that a handler is processing."""

    topic: str
    """The topic of the publication, also if the handler has subscribed to a pattern."""
    position: str | None
    """With resume: pass it to subscribe after a restart, to continue behind this event."""
    details: dict[str, Any]
    """All details of the EVENT, such as publisher_authid."""


class _Subscribe(message.Subscribe):
    """SUBSCRIBE with the option _position, which Autobahn does not know."""

    position: str | None = None

    def marshal(self) -> Any:
        fields = super().marshal()
        if self.position is not None:
            fields[2]["_position"] = self.position
        return fields


class Subscription:
    """A handler that gets the events of a topic one after the other, in order."""

    def __init__(
        self,
        topic: str,
        match: str,
        handler: Callable[..., Any],
        position: str | None,
        on_gap: Callable[[], Any] | None,
        threads: Executor,
        current: ContextVar[Any],
    ) -> None:
        self.uri = topic
        self.match = match
        self.running: set[asyncio.Task[None]] = set()  # at most one task, which empties _queue
        self._handler = handler
        # Behind the last event in _queue, which outlives the session. None if the subscription does not resume.
        self._position = position
        self._on_gap = on_gap or (lambda: log.warning("events of %s may be missing", topic))
        self._threads = threads
        self._current = current
        self._queue: deque[tuple[Event, Callable[..., Any], Sequence[Any], Mapping[str, Any]]] = deque()
        self._closed = False
        self._session: Session | None = None  # to which _subscription belongs
        self._subscription = 0

    def __str__(self) -> str:
        return f"subscribe to {self.uri}"

    def is_open(self, session: Session) -> bool:
        return self._session is session and self._subscription in session.subscribers

    async def open(self, session: Session) -> None:
        def build(request: int) -> Any:
            subscribe = _Subscribe(request, self.uri, match=self.match)
            subscribe.position = self._position
            return subscribe

        def on_subscribed(subscribed: Any) -> None:
            if self._session and self._position == "":  # no router has named a position to resume from
                self._queue.append((Event(self.uri, "", {}), self._on_gap, (), {}))
                self._start()
            self._session = session
            self._subscription = subscribed.subscription
            session.subscribers[self._subscription] = self._receive

        await session.request(build, on_subscribed)

    def close(self) -> None:
        """Drops the events whose handler has not begun."""
        self._closed = True
        self._queue.clear()

    def _receive(self, msg: Any, details: dict[str, Any]) -> None:
        if self._closed:
            return
        if self._position is not None:
            self._position = details.get("_position", self._position)
        event = Event(msg.topic or self.uri, self._position, details)
        notice = details.get("_notice")
        if notice is None:
            self._queue.append((event, self._handler, msg.args or (), msg.kwargs or {}))
        elif notice == "gap":
            self._queue.append((event, self._on_gap, (), {}))
        self._start()

    def _start(self) -> None:
        if self._queue and not self.running:
            task = asyncio.create_task(self._deliver())
            self.running.add(task)
            task.add_done_callback(self._on_done)

    def _on_done(self, task: "asyncio.Task[None]") -> None:
        self.running.discard(task)
        self._start()

    async def _deliver(self) -> None:
        while self._queue:
            event, handler, args, kwargs = self._queue.popleft()
            self._current.set(event)
            try:
                await invoke(self._threads, handler, args, kwargs)
            except Exception:
                log.exception("the handler of %s failed", event.topic)
            await asyncio.sleep(0)  # a backlog must not block renewals of the lease
