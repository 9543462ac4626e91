"""Gives each change of Service.active its place among the events.

An event belongs to the period in which it has arrived. A period begins when the events of the earlier ones are handled,
so that a handler reads the value of its event's arrival. The events of an undecided period wait for the election.
"""

import asyncio
import contextlib
from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from ._tasks import log

# The seconds for which a change waits while no earlier event ends. A hung handler must not stop all other topics.
_MAX_STALL = 20.0
_LATE_EVENTS = "events that have arrived while the instance was active are handled as a standby"


@dataclass(eq=False, slots=True)
class Period:
    active: bool | None  # None while the election is undecided
    begun: bool = False  # true while the period's events may be handled
    open: int = 0  # the number of its events that are not handled yet
    was_active: bool = False  # true once active has been true, until a late event of the period is reported


class Timeline:
    """The periods of one run. Only the event loop changes it, and any thread reads active."""

    def __init__(self) -> None:
        self.active = False
        self.latest = Period(False, begun=True)  # the period of a new event
        self.delayed = False  # true while a change waits for earlier events
        self.changed = asyncio.Event()  # replaced at each change, so that no waiter has to clear it
        self.on_loss: Callable[[str], None] = lambda _: None
        # The number of waits for an activation that an event's handler may have begun. It cannot wait for those.
        self._waiting_handlers = 0
        self._is_read = False  # true once the program has read Service.active
        self._late: Period | None = None  # the latest active period whose events were handled as a standby
        self._periods = deque([self.latest])
        self._on_begin: dict[Callable[[], None], None] = {}
        self._timer: asyncio.TimerHandle | None = None
        self._stopping = False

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
        while self.latest.active and self._has_change():
            self._end_period()
        self._advance()

    @contextlib.contextmanager
    def awaiting_activation(self) -> Iterator[None]:
        """Keeps an event's handler that needs an active instance from waiting for itself."""
        may_be_handler = self._periods[0].begun and self._periods[0].open > 0
        self._waiting_handlers += may_be_handler
        try:
            if may_be_handler:
                self._advance()
            yield
        finally:
            self._waiting_handlers -= may_be_handler

    def delays_load(self) -> bool:
        """Reports whether the standby's events are still being handled.

        The predecessor's save includes them, so they must not change the loaded state.
        """
        return self.delayed and self._periods[0].begun and not self._waiting_handlers

    def has_backlog(self, active: bool | None) -> bool:
        """Reports whether events of that value remain, apart from those whose handlers wait for an activation."""
        return sum(period.open for period in self._periods if period.active is active) > self._waiting_handlers

    def call_at_begin(self, callback: Callable[[], None]) -> None:
        """Calls callback once, when a further period may have begun."""
        self._on_begin[callback] = None

    def begin_event(self, period: Period) -> None:
        """Logs an event that the program may ignore, although no standby has taken it."""
        if period.was_active and not self.active and self._is_read:
            period.was_active = False
            self._late = period
            log.error(_LATE_EVENTS)

    def note_read(self) -> None:
        """Records a read of Service.active, in any thread. Late events are lost only if they can have seen it false."""
        self._is_read = True
        if self._late and self._late.open and not self.active:
            self.on_loss(_LATE_EVENTS)

    def finish_event(self, period: Period) -> None:
        period.open -= 1
        if self._timer:
            self._start_timer()
        if self.delayed and not period.open:
            self._advance()

    def give_up(self) -> None:
        """Makes the latest change take effect."""
        if self.delayed:
            log.warning("active changes before the handlers of earlier events have finished")
        while self._has_change():
            self._end_period()
        self._advance()

    def _has_change(self) -> bool:
        return any(period.active is not self.latest.active for period in self._periods)

    def _start_timer(self) -> None:
        self._cancel_timer()
        self._timer = asyncio.get_running_loop().call_later(_MAX_STALL, self.give_up)

    def _end_period(self) -> None:
        self._periods.popleft().begun = True
        self._cancel_timer()

    def _cancel_timer(self) -> None:
        if self._timer:
            self._timer.cancel()
            self._timer = None

    def _advance(self) -> None:
        hurries = self.latest.active and self._waiting_handlers
        while len(self._periods) > 1 and (not self._periods[0].open or (hurries and self._has_change())):
            self._end_period()
        present = self._periods[0].active
        self.active = bool(present)
        for period in self._periods:
            if period.active is not present:
                break
            period.begun = present is not None
            period.was_active |= self.active
        self.delayed = self._has_change()
        if not self.delayed or present is None or self.latest.active is None:  # no event waits for a handler
            self._cancel_timer()
        elif not self._timer:
            self._start_timer()
        self.changed.set()
        self.changed = asyncio.Event()
        callbacks, self._on_begin = self._on_begin, {}
        for callback in callbacks:
            callback()
