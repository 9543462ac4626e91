"""Lets a background job read a topic's events, starting at a saved position in the topic's history.

Each Reader has a session of its own. The service's session could not start a topic at another position than its
handlers do, and would not get the events that the service itself publishes.
"""

import asyncio
import inspect
from collections.abc import AsyncIterator, Callable, Iterator
from dataclasses import dataclass
from typing import Any, Protocol

from ._codec import Codec
from ._connection import Connection, OnDown, Serve
from ._errors import UNAVAILABLE, CallError, SessionLostError
from ._events import Event, event_of
from ._jobs import Lease
from ._messages import Message
from ._progress import Entry
from ._runtime import Runtime
from ._session import Session
from ._tasks import block_on, cancel, log, on_loop, running_loop, wait_any
from ._topics import Inbox, Topic

_UNAVAILABLE_PAUSE = 0.5


class Reader(Inbox):
    """The subscription and queue behind one iteration of Service.events.

    Its methods run on the service's event loop.
    """

    def __init__(self, codec: Codec, uri: str, match: str, position: str, lease: Lease, limit: int) -> None:
        super().__init__(codec, uri, limit, resumes=True, retained=False, reports_drops=True)
        self.closed = asyncio.Event()
        self.connection: Connection | None = None
        self._lease = lease
        self._arrived = asyncio.Event()
        self._changed = asyncio.Event()
        self._error: CallError | None = None
        self._received_any = False  # true once the router has sent an event, a history position or a gap notice
        self._up_to_date = False  # true while no SUBSCRIBE or UNSUBSCRIBE is due
        self._waiting = False  # the job waits for an event
        self._match = match
        self._handled = position  # the history position up to which the job has handled all events
        self._current_event: Event | None = None  # the event that the job is handling
        self._topic = Topic(uri, match, self._changed.set)
        self._topic.add(self, position)

    @property
    def idle(self) -> bool:
        """Whether the job has processed all that has arrived."""
        return self._up_to_date and not self._changed.is_set() and self._waiting and not self.queue

    def on_arrival(self) -> None:
        self._received_any = True
        self._arrived.set()

    def put_event(self, position: str | None, data: bytes, decoded: Message | None) -> None:
        if not self._received_any and decoded and "_position" not in decoded[3]:  # the topic has no history
            self.put_gap(position)
        super().put_event(position, data, decoded)

    def put_position(self, position: str | None, data: bytes) -> None:
        if not self.dropped:
            self._push(position, data, None)

    def put_gap(self, position: str | None) -> None:
        self._lease._progress.note_gap(self.uri, self._match, lost=False)
        super().put_gap(position)

    def note_loss(self) -> None:
        self._lease._progress.note_gap(self.uri, self._match, lost=True)

    async def run(self, connect: Callable[[Serve, OnDown], Connection]) -> None:
        """Keeps the reader's session open until the reader is closed or the job has to return."""
        connection = connect(self._serve, self._on_down)
        self.connection = connection
        connecting = asyncio.create_task(connection.run())
        self._lease._progress.readings.append(self._describe)
        try:
            await wait_any(self.closed, self._lease._finishing)
            await connection.leave()
        finally:
            self._lease._progress.readings.remove(self._describe)
            await cancel(connecting)

    async def next(self) -> Event | None:
        """Returns the next event, or notice of a gap or history position.

        It returns None when the job has to return.
        """
        if self._current_event:
            self._handled = self._current_event.position or ""
            self._current_event = None
        # Yield, so that a long queue of events does not delay the renewal of the jobs' lease.
        await asyncio.sleep(0)
        while not self._lease.finishing:
            if self.queue:
                self._current_event = event_of(self.uri, *self.take())
                return self._current_event
            if self._error:
                raise self._error
            self._arrived.clear()
            self._waiting = True
            try:
                await wait_any(self._arrived, self._lease._finishing)
            finally:
                self._waiting = False
        return None

    def _describe(self) -> Entry:
        waiting = len(self.queue) + (1 if self._current_event else 0)
        return {"topic": self.uri, "match": self._match, "position": self._handled, "waiting": waiting}

    async def _serve(self, session: Session) -> None:
        while True:
            self._up_to_date = False
            self._changed.clear()
            session.revoked.clear()
            try:
                await self._topic.open(session)
            except SessionLostError:
                return
            except CallError as error:
                if error.error != UNAVAILABLE:
                    self._fail(error)
                    return
                await asyncio.sleep(_UNAVAILABLE_PAUSE)
            else:
                self._up_to_date = True
                await wait_any(self._changed, session.revoked)

    def _on_down(self, refusal: str | None) -> None:
        if refusal:
            self._fail(CallError(refusal, [f"the session for reading {self.uri} was refused"]))

    def _fail(self, error: CallError) -> None:
        self._error = error
        self._arrived.set()


class Host(Protocol):
    """The members of Run that Events uses."""

    loop: asyncio.AbstractEventLoop | None
    runtime: Runtime

    def read(self, reader: Reader) -> None: ...

    def call_on_loop(self, function: Callable[[], None]) -> None: ...


@dataclass
class Events:
    """The events of a topic, for `async for`, or for `for` in a synchronous job. Service.events returns it."""

    _run: Host
    _lease: Lease
    _topic: str
    _match: str
    _position: str  # the history position of the last event or notice passed to the job
    _on_gap: Callable[[], Any] | None
    _on_position: Callable[[str], Any] | None

    async def __aiter__(self) -> AsyncIterator[Event]:
        reader = await on_loop(self._run.loop, self._open())
        try:
            while event := await on_loop(self._run.loop, reader.next()):
                if event.details.get("_notice") is None:
                    self._position = event.position or ""
                    yield event
                    continue
                for result in self._notify(event):
                    if inspect.isawaitable(result):
                        await result
        finally:
            self._run.call_on_loop(reader.closed.set)

    def __iter__(self) -> Iterator[Event]:
        loop = self._run.loop
        if not loop or running_loop():
            raise RuntimeError("an async job has to read events with async for")
        reader = block_on(loop, self._open())
        try:
            while event := block_on(loop, reader.next()):
                if event.details.get("_notice") is None:
                    self._position = event.position or ""
                    yield event
                    continue
                for result in self._notify(event):
                    if inspect.iscoroutine(result):
                        block_on(loop, result)
        finally:
            self._run.call_on_loop(reader.closed.set)

    async def _open(self) -> Reader:
        runtime = self._run.runtime
        reader = Reader(runtime.codec, self._topic, self._match, self._position, self._lease, runtime.max_backlog)
        self._run.read(reader)
        return reader

    def _notify(self, notice: Event) -> Iterator[Any]:
        """Calls on_gap and on_position for a notice, and yields their results.

        on_gap runs before the position is saved, so that a crash cannot hide the gap.
        """
        if notice.details["_notice"] == "gap":
            if self._on_gap:
                yield self._on_gap()
            else:
                log.warning("events of %s may be missing", self._topic)
        if notice.position and notice.position != self._position:
            self._position = notice.position
            if self._on_position:
                yield self._on_position(notice.position)
