"""Decides when a synchronous function may run.

A function needs one of `limit` places, and keeps it while it waits for a call. That call can lead back to a function
which needs a place too. Two rules prevent a deadlock:

- If the call stays in this process, the callee borrows the place of the function that waits for it.
- A call that comes back through another process cannot be recognized. So when all functions wait for calls, and none
  has begun or ended for _STALL seconds, each handler that has no place gets a spare one until its queue is empty.
  A limit of 1 has no spare places, because programs use it as a lock.
"""

import asyncio
import collections
import contextlib
import contextvars
import time
from collections.abc import AsyncIterator, Iterator
from contextlib import AbstractContextManager

from ._tasks import log

_STALL = 2.0
# A wait of this many seconds for a place is logged, at most once in _WARNING_INTERVAL.
_LONG_WAIT = 3.0
_WARNING_INTERVAL = 60.0

# The turns whose threads wait for the asking code, the innermost one last.
_waiting: contextvars.ContextVar[tuple["Turn", ...]] = contextvars.ContextVar("wamp_service_waiting", default=())
# The value of _waiting for each open call that a thread waits for, by transaction hash. Nested calls can share a hash.
_awaited: dict[str, list[tuple["Turn", ...]]] = {}


class _Queue:
    """Free places, and the turns that wait for one in the order of their arrival."""

    def __init__(self, limit: int) -> None:
        self.free = limit
        self.turns: collections.OrderedDict[Turn, None] = collections.OrderedDict()
        self._limit = limit

    def release(self) -> None:
        if self.turns:
            next(iter(self.turns)).admit(self)
        elif self.free < self._limit:
            self.free += 1


class Turn:
    """One run of a function, from its wait for a place to its end."""

    def __init__(self, places: "Places", owner: object) -> None:
        self.places = places
        self.owner = owner
        self.loan = _Queue(1)  # this turn's place, for the calls that it waits for
        self.source: _Queue | None = None  # where the place came from; None before the beginning and after the end
        self.admitted = asyncio.Event()
        self.queued_at = 0.0
        self._queues: list[_Queue] = []

    def enqueue(self, queues: list[_Queue]) -> None:
        self.queued_at = time.monotonic()
        self._queues = queues
        for queue in queues:
            queue.turns[self] = None

    def admit(self, source: _Queue) -> None:
        self._dequeue()
        self.source = source
        self.places.running.add(self)
        self.places.changed = time.monotonic()
        self.admitted.set()

    def end(self) -> None:
        self._dequeue()
        source = self.source
        if source:
            self.source = None
            self.places.running.remove(self)
            self.places.changed = time.monotonic()
            source.release()

    def enter_thread(self, outer: tuple["Turn", ...]) -> None:
        """Marks the calls that are made in the current context as awaited by this turn, and by the outer ones."""
        _waiting.set((*outer, self))

    def _dequeue(self) -> None:
        for queue in self._queues:
            del queue.turns[self]
        self._queues = []


class StreamLender(Turn):
    """Lends a reader's place to the callee of its stream, but only while the reader waits for an item.

    The reader's own turn cannot do that: the reader runs between two items, and a generator has a turn for each step.
    """

    def __init__(self, reader: Turn) -> None:
        super().__init__(reader.places, reader.owner)
        self.source = reader.source  # a turn without a source lends nothing
        self.loan.free = 0

    @classmethod
    def for_reader(cls) -> "StreamLender | None":
        """Returns a lender for the thread that waits for the asking code, or None if that thread has no place."""
        turns = _waiting.get()
        return cls(turns[-1]) if turns else None

    @contextlib.asynccontextmanager
    async def lending(self) -> AsyncIterator[None]:
        """Encloses the wait for one item. Unless the stream fails, it ends when the reader has its place back."""
        turns = _waiting.get()
        _waiting.set((*turns, self))
        self.loan.release()
        with _record(f"stream {id(self)}", turns):
            yield
            await self._take_back()

    def admit(self, source: _Queue) -> None:
        self._dequeue()
        self.admitted.set()

    async def _take_back(self) -> None:
        if self.loan.free:
            self.loan.free = 0
            return
        self.admitted.clear()
        self.enqueue([self.loan])
        await self.admitted.wait()


class Places:
    """The places of one pool of threads. Its methods run on the event loop."""

    def __init__(self, limit: int) -> None:
        self.running: set[Turn] = set()
        self.changed = 0.0  # when a turn last began or ended
        self._shared = _Queue(limit)
        self._spare: dict[object, _Queue] = collections.defaultdict(lambda: _Queue(0))  # by owner
        self._has_spares = limit > 1
        self._timer: asyncio.TimerHandle | None = None
        self._limit = limit
        self._watching = False  # _watch_waits is scheduled

    def request(self, owner: object, outer: tuple[Turn, ...]) -> Turn:
        """Returns a turn that is admitted or waits. outer has the turns that wait for it. The caller has to end it."""
        turn = Turn(self, owner)
        lenders = [lender for lender in outer if lender.places is self and lender.source]
        queues = [self._shared, lenders[-1].loan] if lenders else [self._shared]
        for queue in queues:
            if queue.free:
                queue.free -= 1
                turn.admit(queue)
                return turn
        turn.enqueue([*queues, self._spare[owner]] if self._has_spares else queues)
        if self._has_spares and not self._timer:
            self._resolve_stall()
        if not self._watching:
            self._watch_waits()
        return turn

    def _watch_waits(self) -> None:
        turns = self._shared.turns
        self._watching = bool(turns)
        if not turns:
            return
        waited = time.monotonic() - next(iter(turns)).queued_at
        pause = _LONG_WAIT - waited
        if pause <= 0:
            text = "%d calls and events wait for a thread, the oldest for %.0f s; the limit is threads=%d"
            log.warning(text, len(turns), waited, self._limit)
            pause = _WARNING_INTERVAL
        asyncio.get_running_loop().call_later(pause, self._watch_waits)

    def _resolve_stall(self) -> None:
        self._timer = None
        if not self._shared.turns:
            self._spare.clear()
            return
        remaining = self.changed + _STALL - time.monotonic()
        if remaining <= 0:
            blocked = {turn for calls in list(_awaited.values()) for turns in calls for turn in turns}
            if self.running <= blocked:
                for owner in self._spare.keys() - {turn.owner for turn in self.running}:
                    self._spare[owner].release()
        self._timer = asyncio.get_running_loop().call_later(max(remaining, _STALL / 8), self._resolve_stall)


def inherit(transaction_hash: str | None) -> tuple[Turn, ...]:
    """Returns the turns that wait for an invocation, and marks the calls of its handler as awaited by them too."""
    calls = _awaited.get(transaction_hash or "")
    if not calls:
        return ()
    turns = calls[-1]
    _waiting.set(turns)
    return turns


def waiting_for(transaction_hash: str) -> AbstractContextManager[None]:
    """Encloses a call, so that its callee can borrow a place if a thread waits for it."""
    turns = _waiting.get()
    return _record(transaction_hash, turns) if turns else contextlib.nullcontext()


@contextlib.contextmanager
def _record(transaction_hash: str, turns: tuple[Turn, ...]) -> Iterator[None]:
    calls = _awaited.setdefault(transaction_hash, [])
    calls.append(turns)
    try:
        yield
    finally:
        calls.remove(turns)
        if not calls:
            _awaited.pop(transaction_hash, None)
