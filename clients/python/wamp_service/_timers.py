"""Timeouts that are cheap if they are canceled soon, as those of most calls are."""

import asyncio
from collections.abc import Callable

# A long timeout gets a timer of asyncio, which costs a tenth of a small call, within this many seconds.
_DELAY = 0.5

Callback = Callable[[], None]


class Timeouts:
    """The running timeouts of one event loop. Each callback has at most one."""

    def __init__(self) -> None:
        self._recent: dict[
            Callback, float
        ] = {}  # maps the callbacks without a timer to their times on the loop's clock
        self._timers: dict[Callback, asyncio.TimerHandle] = {}
        self._scheduled = False  # true while _make_timers is due

    def start(self, loop: asyncio.AbstractEventLoop, seconds: float, callback: Callback) -> None:
        """Calls callback after some seconds. The callback must not have a timeout already."""
        if seconds <= _DELAY:
            self._timers[callback] = loop.call_later(seconds, callback)
            return
        self._recent[callback] = loop.time() + seconds
        if not self._scheduled:
            self._scheduled = True
            loop.call_later(_DELAY, self._make_timers, loop)

    def cancel(self, callback: Callback) -> None:
        """Forgets the timeout of callback, if any. It has to be called after an expiry too."""
        if self._recent.pop(callback, None) is None and callback in self._timers:
            self._timers.pop(callback).cancel()

    def _make_timers(self, loop: asyncio.AbstractEventLoop) -> None:
        self._scheduled = False
        for callback, when in self._recent.items():
            self._timers[callback] = loop.call_at(when, callback)
        self._recent.clear()
