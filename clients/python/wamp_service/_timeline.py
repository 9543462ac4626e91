"""Gives each change of Service.active its place among the events.

An event belongs to the period in which it has arrived. A period begins when the events of the earlier ones are handled,
so that a handler reads the value of its event's arrival. The events of an undecided period wait for the election.
"""

import asyncio
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass

from ._tasks import log, wait_any

# The seconds for which a change waits for earlier events. A hung handler must not stop those of all other topics.
_MAX_DELAY = 20.0


@dataclass(eq=False, slots=True)
class Period:
    active: bool | None  # None while the election is undecided
    begun: bool = False  # true while the period's events may be handled
    open: int = 0  # the number of its events that are not handled yet


class Timeline:
    """The periods of one run. Only the event loop changes it, and any thread reads active."""

    def __init__(self) -> None:
        self.active = False
        self.latest = Period(False, begun=True)  # the period of a new event
        self.delayed = False  # true while a change waits for earlier events
        self.changed = asyncio.Event()  # replaced at each change, so that no waiter has to clear it
        # The number of wait_active calls that an event's handler may have made. An activation cannot wait for those.
        self.waiting_handlers = 0
        self._periods = deque([self.latest])
        self._on_begin: dict[Callable[[], None], None] = {}
        self._timer: asyncio.TimerHandle | None = None
        self._stopping = False

    @property
    def is_handling(self) -> bool:
        """Whether the handler of an event may be running."""
        return self._periods[0].begun and self._periods[0].open > 0

    def change(self, active: bool | None) -> None:
        """Sets the value for the events that arrive from now on, and for those that wait for the election."""
        if self._stopping:
            active = bool(active)
        for period in self._periods:
            if period.active is None:
                period.active = active
        if self.latest.active != active:
            self.latest = Period(active)
            self._periods.append(self.latest)
        self._advance()

    def interrupt(self) -> None:
        """Makes active false at once. The events that have arrived while it was true wait for the next change."""
        for period in self._periods:
            if period.active:
                period.active = False if self._stopping else None
                period.begun = False
        self._advance()

    def stop_waiting(self) -> None:
        """Lets the events of a stopping service be handled without an election."""
        self._stopping = True
        self.change(self.latest.active)

    def hurry(self) -> None:
        """Applies a delayed activation at once, because the active instance's other work begins."""
        while self.latest.active and len(self._periods) > 1:
            self._end_period()
        self._advance()

    def delays_load(self) -> bool:
        """Reports whether the standby's events are still being handled.

        The predecessor's save includes them, so they must not change the loaded state.
        """
        return self.delayed and self.is_handling and not self.waiting_handlers

    async def wait_while(self, delayed: Callable[[], bool], timeout: float) -> None:
        """Waits while earlier events cause a delay. After the timeout, it forces the latest change to take effect."""
        timer = asyncio.get_running_loop().call_later(timeout, self._give_up)
        try:
            while delayed():
                await wait_any(self.changed)
        finally:
            timer.cancel()

    def call_at_begin(self, callback: Callable[[], None]) -> None:
        """Calls callback once, when a further period may have begun."""
        self._on_begin[callback] = None

    def finish_event(self, period: Period) -> None:
        period.open -= 1
        if self.delayed and not period.open:
            self._advance()

    def _give_up(self) -> None:
        if self.delayed:
            log.warning("active changes before the handlers of earlier events have finished")
        while len(self._periods) > 1:
            self._end_period()
        self._advance()

    def _end_period(self) -> None:
        self._periods.popleft().begun = True
        self._cancel_timer()

    def _cancel_timer(self) -> None:
        if self._timer:
            self._timer.cancel()
            self._timer = None

    def _advance(self) -> None:
        hurries = self.latest.active and self.waiting_handlers
        while len(self._periods) > 1 and (hurries or not self._periods[0].open):
            self._end_period()
        first = self._periods[0]
        first.begun = first.active is not None
        self.active = bool(first.active)
        self.delayed = len(self._periods) > 1
        if not first.begun:
            self._cancel_timer()
        elif self.delayed and not self._timer:
            self._timer = asyncio.get_running_loop().call_later(_MAX_DELAY, self._give_up)
        self.changed.set()
        self.changed = asyncio.Event()
        callbacks, self._on_begin = self._on_begin, {}
        for callback in callbacks:
            callback()
