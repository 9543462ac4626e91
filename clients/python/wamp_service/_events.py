"""Runs the handlers of subscriptions."""

import asyncio
import contextlib
from collections.abc import Callable
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Any

from . import _json, _traces
from ._backlog import LIMIT, Backlog
from ._json import Message
from ._session import Session
from ._tasks import log
from ._threads import Threads, Worker
from ._types import Arguments, MismatchError, Parameters


@dataclass(frozen=True)
class Event:
    """The event that a handler is processing."""

    topic: str
    """The topic of the publication, also if the handler has subscribed to a pattern."""
    position: str | None
    """With resume: pass it to subscribe after a restart, to continue behind this event."""
    details: dict[str, Any]
    """All details of the EVENT, such as publisher_authid."""


@dataclass
class SubscriptionDeclaration:
    uri: str
    match: str
    handler: Callable[..., Any]
    on_gap: Callable[[], Any] | None
    # Where the next start of the Service resumes: behind the last event that the handler has got. None without resume.
    position: str | None


class Subscription:
    """A handler that gets the events of a topic one after the other, in order."""

    def __init__(
        self, declaration: SubscriptionDeclaration, validate: bool, threads: Threads, current: ContextVar[Any]
    ) -> None:
        self.uri = declaration.uri
        self.running: set[asyncio.Task[None]] = set()  # at most one task, which empties _queue
        self._declaration = declaration
        self._parameters = Parameters(self.uri, declaration.handler) if validate else None
        # Behind the last event in _queue, which outlives the session. None if the subscription does not resume.
        self._position = declaration.position
        self._threads = threads
        self._current = current
        self._queue: Backlog[tuple[Event, Arguments | None]] = Backlog()  # a gap has no arguments
        # Counts the events since _queue was full. While it is not 0, all are dropped, which makes them one gap.
        self._dropped = 0
        self._closed = False
        self._session: Session | None = None  # to which _subscription belongs
        self._subscription = 0

    def __str__(self) -> str:
        return f"subscribe to {self.uri}"

    def is_open(self, session: Session) -> bool:
        return self._session is session and self._subscription in session.subscribers

    async def open(self, session: Session) -> None:
        def on_subscribed(subscribed: Message, _: int) -> None:
            if self._session and self._position == "":  # no router has named a position to resume from
                self._push(Event(self.uri, "", {}), None, 0)
            self._session = session
            self._subscription = subscribed[2]
            session.subscribers[self._subscription] = self._receive

        options = {} if self._declaration.match == "exact" else {"match": self._declaration.match}
        if self._position is not None:
            options["_position"] = self._position
        await session.request(_json.SUBSCRIBE, _json.fields(options, self.uri), on_subscribed).answer

    def close(self) -> None:
        """Drops the events whose handler has not begun."""
        self._closed = True
        if self._queue:
            log.warning("dropped %d events of %s: the service is stopping", len(self._queue) + self._dropped, self.uri)
        else:
            self._declaration.position = self._position
        self._queue = Backlog()

    def _receive(self, msg: Message, size: int) -> None:
        if self._closed:
            return
        details = msg[3]
        if self._position is not None:
            self._position = details.get("_position", self._position)
        notice = details.get("_notice")
        event = Event(details.get("topic") or self.uri, self._position, details)
        if notice is None and (self._dropped or self._queue.full):
            self._drop(event)
        elif notice is None:
            self._push(event, _json.arguments(msg, 4), size)
        elif notice == "gap" and not self._dropped:
            self._push(event, None, 0)

    def _drop(self, event: Event) -> None:
        if not self._dropped:
            log.warning("dropping events of %s: its handler is %d MiB behind", self.uri, LIMIT >> 20)
            if self._declaration.on_gap:
                self._push(event, None, 0)
        self._dropped += 1

    def _push(self, event: Event, arguments: Arguments | None, size: int) -> None:
        self._queue.push((event, arguments), size)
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
            event, arguments = self._queue.pop()
            if self._dropped and not self._queue.half_full:
                log.warning("dropped %d events of %s", self._dropped, self.uri)
                self._dropped = 0
            self._declaration.position = event.position
            self._current.set(event)
            try:
                with _traces.handling(event.topic, "CONSUMER", event.details):
                    await self._handle(arguments)
            except MismatchError as error:
                log.error("dropped an event of %s: %s", event.topic, error)
            except Exception:
                log.exception("the handler of %s failed", event.topic)
            await asyncio.sleep(0)  # a backlog must not block renewals of the lease

    async def _handle(self, arguments: Arguments | None) -> None:
        with contextlib.closing(Worker(self._threads, self)) as worker:
            if arguments:
                args, kwargs = self._parameters.convert(*arguments) if self._parameters else arguments
                await worker.invoke(self._declaration.handler, args, kwargs)
            elif self._declaration.on_gap:
                await worker.invoke(self._declaration.on_gap, (), {})
            else:
                log.warning("events of %s may be missing", self.uri)
