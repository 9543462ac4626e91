"""Delays the repeats of a move until their new session is prepared.

A callee may rely on what a session does first: its registrations, its subscriptions and the steps of on_session. So the
repeats wait for these. Later calls of the same procedures wait behind the repeats, unless a step makes them. All other
requests pass, since a step may depend on them. A call that cannot wait any longer releases itself and all earlier ones,
which keeps their order.

The repeats from a router before 0.10.0 have the empty prefix, so a later call of another URI may or may not belong to
their procedure. Such a call releases the repeats and follows them: it neither waits for a step nor overtakes them.
"""

import asyncio
import math
import time
from collections import Counter, deque
from contextvars import ContextVar

_MAX_HOLD = 1.0
# A call waits at most this part of its remaining timeout.
_MAX_SHARE = 0.25

# The hold of the session for which a step runs. Tasks that the step starts inherit it, and may outlast that session.
_exempt_from: ContextVar["Hold | None"] = ContextVar("exempt_from", default=None)


class Hold:
    """The calls that wait in one session. None does before begin."""

    def __init__(self) -> None:
        self._until = -math.inf  # in monotonic time
        self._turns: deque[asyncio.Future[None]] = deque()  # of the calls that are not released, the oldest first
        self._uris: Counter[str] = Counter()  # the calls that have not left wait, by URI
        self._prefixes: set[str] = set()  # what the URIs of each pattern among the repeats begin with

    def begin(self) -> None:
        self._until = time.monotonic() + _MAX_HOLD

    def end(self) -> None:
        """Releases all calls."""
        self._until = -math.inf
        while self._turns:
            self._release_oldest()

    def exempt_context(self) -> None:
        """Lets the calls of the current context pass."""
        _exempt_from.set(self)

    def delays(self, uri: str, handed_back: bool) -> bool:
        """Reports whether a call has to wait."""
        if handed_back and time.monotonic() < self._until:
            return True
        if not self._uris or _exempt_from.get() is self:
            return False
        return uri in self._uris or uri.startswith(tuple(self._prefixes))

    async def wait(self, uri: str, deadline: float | None, prefix: object) -> None:
        """Returns when a call may be sent, and not before the calls that began to wait earlier.

        prefix is the detail x_prefix with which the router has handed the call back.
        """
        if isinstance(prefix, str):
            self._prefixes.add(prefix)
        now = time.monotonic()
        patience = min(self._until - now, ((deadline or math.inf) - now) * _MAX_SHARE)
        if prefix is None and "" in self._prefixes and uri not in self._uris:
            patience = 0
        loop = asyncio.get_running_loop()
        turn = loop.create_future()
        self._turns.append(turn)
        self._uris[uri] += 1
        timer = loop.call_later(max(0, patience), self._release, turn)
        try:
            await turn
        finally:
            timer.cancel()
            self._uris[uri] -= 1
            if not self._uris[uri]:
                del self._uris[uri]

    def _release(self, last: "asyncio.Future[None]") -> None:
        while not last.done():
            self._release_oldest()

    def _release_oldest(self) -> None:
        turn = self._turns.popleft()
        if not turn.done():  # its call may be canceled
            turn.set_result(None)
