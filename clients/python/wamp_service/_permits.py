"""Limits how many synchronous functions run at once.

A function needs one of `limit` permits, and keeps it while it waits for a call. That call can lead back to a function
which needs a permit too. Two rules prevent a deadlock:

- If the call stays in this process, the callee borrows the permit of the function that waits for it.
- A call that comes back through another process cannot be recognized. So when all functions wait for calls, and none
  has begun or ended for _STALL seconds, each handler that has no permit gets a spare one until its queue is empty. A
  limit of 1 has no spare permits, because programs use it as a lock.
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
# A wait of this many seconds for a permit is logged, at most once in _WARNING_INTERVAL.
_LONG_WAIT = 3.0
_WARNING_INTERVAL = 60.0

# One entry for each handler thread that is blocked until the current code finishes, innermost last. The current code
# may borrow such a thread's permit to run.
_waiting: contextvars.ContextVar[tuple["PermitRequest", ...]] = contextvars.ContextVar(
    "wamp_service_waiting", default=()
)
# Maps the transaction hash of each open call to the handler threads that are blocked on it, so that a callee in this
# process can borrow a permit. The value is a list, because nested calls can share a hash.
_blocked_by_call: dict[str, list[tuple["PermitRequest", ...]]] = {}


class _Queue:
    """A count of free permits, and a FIFO queue of the requests that wait for a permit."""

    def __init__(self, limit: int) -> None:
        self.free = limit
        self.claims: collections.OrderedDict[PermitRequest, None] = collections.OrderedDict()
        self._limit = limit

    def release(self) -> None:
        if self.claims:
            next(iter(self.claims)).admit(self)
        elif self.free < self._limit:
            self.free += 1


class PermitRequest:
    """One function's request for a permit to run in the thread pool: first queued, then admitted, then ended."""

    def __init__(self, permits: "Permits", owner: object) -> None:
        self.permits = permits
        self.owner = owner
        # While the function is blocked on a call, a callee in this process borrows its permit from this queue.
        self.lending_queue = _Queue(1)
        self.source: _Queue | None = None  # the queue that granted the permit; None while no permit is held
        self.admitted = asyncio.Event()
        self.queued_at = 0.0
        self._queues: list[_Queue] = []

    def enqueue(self, queues: list[_Queue]) -> None:
        self.queued_at = time.monotonic()
        self._queues = queues
        for queue in queues:
            queue.claims[self] = None

    def admit(self, source: _Queue) -> None:
        self._dequeue()
        self.source = source
        self.permits.running.add(self)
        self.permits.changed = time.monotonic()
        self.admitted.set()

    def end(self) -> None:
        self._dequeue()
        source = self.source
        if source:
            self.source = None
            self.permits.running.remove(self)
            self.permits.changed = time.monotonic()
            source.release()

    def enter_thread(self, outer: tuple["PermitRequest", ...]) -> None:
        """Records which threads a call from the current context blocks: this function's, and those in `outer`."""
        _waiting.set((*outer, self))

    def _dequeue(self) -> None:
        for queue in self._queues:
            del queue.claims[self]
        self._queues = []


class StreamLender(PermitRequest):
    """Lends the thread permit of a function that reads a stream to the stream's callee, while it waits for an item.

    The function's own PermitRequest cannot do the lending: the function needs the permit between items, and if it is a
    generator, it makes a new PermitRequest for each step.
    """

    def __init__(self, reader: PermitRequest) -> None:
        super().__init__(reader.permits, reader.owner)
        self.source = reader.source  # only a holder of a permit can lend it
        self.lending_queue.free = 0

    @classmethod
    def for_reader(cls) -> "StreamLender | None":
        """Returns a lender for the thread that is blocked on the current context, or None if it has no permit."""
        claims = _waiting.get()
        return cls(claims[-1]) if claims else None

    @contextlib.asynccontextmanager
    async def lending(self) -> AsyncIterator[None]:
        """Lends the permit during the wait for one item. Unless the stream fails, the exit waits to get it back."""
        claims = _waiting.get()
        _waiting.set((*claims, self))
        self.lending_queue.release()
        with _record(f"stream {id(self)}", claims):
            yield
            await self._take_back()

    def admit(self, source: _Queue) -> None:
        self._dequeue()
        self.admitted.set()

    async def _take_back(self) -> None:
        if self.lending_queue.free:
            self.lending_queue.free = 0
            return
        self.admitted.clear()
        self.enqueue([self.lending_queue])
        await self.admitted.wait()


class Permits:
    """The permits that limit the running functions of one thread pool. Its methods run on the event loop."""

    def __init__(self, limit: int) -> None:
        self.running: set[PermitRequest] = set()
        self.changed = 0.0  # the monotonic time at which a permit was last granted or released
        self._shared = _Queue(limit)
        # Maps each handler to its queue for an extra permit beyond the limit, which is granted to break a deadlock.
        self._spare: dict[object, _Queue] = collections.defaultdict(lambda: _Queue(0))
        self._has_spares = limit > 1
        self._timer: asyncio.TimerHandle | None = None
        self._limit = limit
        self._watching = False  # true while the periodic check that logs long waits is scheduled

    def request(self, owner: object, outer: tuple[PermitRequest, ...]) -> PermitRequest:
        """Returns an admitted or queued request for a permit, which the caller must end.

        outer lists the requests of the threads that are blocked on this function, and may lend their permit.
        """
        claim = PermitRequest(self, owner)
        lenders = [lender for lender in outer if lender.permits is self and lender.source]
        queues = [self._shared, lenders[-1].lending_queue] if lenders else [self._shared]
        for queue in queues:
            if queue.free:
                queue.free -= 1
                claim.admit(queue)
                return claim
        claim.enqueue([*queues, self._spare[owner]] if self._has_spares else queues)
        if self._has_spares and not self._timer:
            self._resolve_stall()
        if not self._watching:
            self._watch_waits()
        return claim

    def _watch_waits(self) -> None:
        claims = self._shared.claims
        self._watching = bool(claims)
        if not claims:
            return
        waited = time.monotonic() - next(iter(claims)).queued_at
        pause = _LONG_WAIT - waited
        if pause <= 0:
            text = "%d calls and events wait for a thread, the oldest for %.0f s; the limit is threads=%d"
            log.warning(text, len(claims), waited, self._limit)
            pause = _WARNING_INTERVAL
        asyncio.get_running_loop().call_later(pause, self._watch_waits)

    def _resolve_stall(self) -> None:
        self._timer = None
        if not self._shared.claims:
            self._spare.clear()
            return
        remaining = self.changed + _STALL - time.monotonic()
        if remaining <= 0:
            blocked = {claim for calls in list(_blocked_by_call.values()) for claims in calls for claim in claims}
            if self.running <= blocked:
                for owner in self._spare.keys() - {claim.owner for claim in self.running}:
                    self._spare[owner].release()
        self._timer = asyncio.get_running_loop().call_later(max(remaining, _STALL / 8), self._resolve_stall)


def inherit(transaction_hash: str | None) -> tuple[PermitRequest, ...]:
    """Returns the permit requests of the threads that are blocked on the call with this hash.

    It records that calls from the current context block those threads too.
    """
    calls = _blocked_by_call.get(transaction_hash or "")
    if not calls:
        return ()
    claims = calls[-1]
    _waiting.set(claims)
    return claims


def blocks_a_thread() -> bool:
    """Reports whether a handler's thread waits for the current context. Otherwise waiting_for does nothing."""
    return bool(_waiting.get())


def waiting_for(transaction_hash: str) -> AbstractContextManager[None]:
    """Returns a context manager for a call, within which the callee can borrow the blocked thread's permit."""
    claims = _waiting.get()
    return _record(transaction_hash, claims) if claims else contextlib.nullcontext()


@contextlib.contextmanager
def _record(transaction_hash: str, claims: tuple[PermitRequest, ...]) -> Iterator[None]:
    calls = _blocked_by_call.setdefault(transaction_hash, [])
    calls.append(claims)
    try:
        yield
    finally:
        calls.remove(claims)
        if not calls:
            _blocked_by_call.pop(transaction_hash, None)
