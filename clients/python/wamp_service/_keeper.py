"""Loads and saves the state of Service.while_active when the router says so. Go's package wampext has the protocol."""

import asyncio
import time
from collections.abc import Sequence
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Any

from . import _messages
from ._activity import Key
from ._jobs import FIRST_BACKOFF, MAX_BACKOFF
from ._session import Session
from ._tasks import discard_error, log, wait_any
from ._tenure import StateFunction, Tenure
from ._timeline import Timeline

_UNSUPPORTED = "while_active needs routers of wamp-operator 0.17.0 or later: upgrade them"
# The seconds for which a stopping service with unsaved state waits to be elected again.
_ELECTION_WAIT = 5.0


@dataclass(eq=False)
class _Notice:
    step: str  # "none", "wait", "standby", "load", "finish" or "save"
    term: int = 0
    # For the load of a planned handover, the monotonic time at which it stops waiting for the standby's events.
    backlog_due: float = 0
    answered: bool = False


class Keeper:
    """Follows the router's notices. It outlives sessions, so that an instance that stays active keeps its state."""

    def __init__(
        self,
        function: StateFunction,
        procedures: Sequence[Key],
        timeline: Timeline,
        current: ContextVar[Any],
        jobs_idle: asyncio.Event | None,
    ) -> None:
        self.refusal = ""  # why calls must not run, if no election covers the service
        self._function = function
        self._procedures = procedures
        self._timeline = timeline
        self._current = current
        self._jobs_idle = jobs_idle
        self._session: Session | None = None
        self._notice = _Notice("wait")
        self._tenure: Tenure | None = None
        self._outdated = False  # true if another instance may have been active since _tenure loaded
        self._backoff = FIRST_BACKOFF
        self._retry: asyncio.TimerHandle | None = None  # ends the back-off after a failed load
        self._stopping = False
        self._changed = asyncio.Event()  # replaced at each change, so that no waiter has to clear it

    @property
    def has_state(self) -> bool:
        return self._tenure is not None and not self._outdated

    @property
    def is_busy(self) -> bool:
        """Whether the function saves or cleans up."""
        return self._tenure is not None and (self._tenure.saving or self._tenure.dropped)

    def begin_session(self, session: Session) -> None:
        """Is called before the session's first REGISTER."""
        self._session = session
        session.on_state_notice = lambda details: self._note_notice(session, details)
        if session.abilities.get("x_keeps_state") is True:
            self._follow(_Notice("wait"))
            self._announce()
        else:
            self._follow(_Notice("none"), _UNSUPPORTED)

    def end_session(self) -> None:
        self._session = None
        self._timeline.interrupt()
        self._set_notice(_Notice("wait"))

    async def run(self) -> None:
        """Runs until it is canceled."""
        try:
            while True:
                changed = self._changed
                if not await self._take_step():
                    left = self._notice.backlog_due - time.monotonic()
                    await wait_any(changed, *self._awaited_events(), timeout=left if self._awaits_backlog() else None)
        finally:
            if self._retry:
                self._retry.cancel()
            if self._tenure:
                self._tenure.drop()

    def begin_stop(self) -> None:
        """Keeps the service from loading. It gives up a load that is still running."""
        self._stopping = True
        self._outdated = self._outdated or (self._tenure is not None and not self._tenure.loaded.is_set())
        self._wake()

    async def finish(self) -> None:
        """Waits until the state is saved, or cannot be."""
        deadline = time.monotonic() + _ELECTION_WAIT
        while self._tenure:
            if self._outdated or self._notice.term:
                await wait_any(self._changed)
                deadline = time.monotonic() + _ELECTION_WAIT
            elif time.monotonic() < deadline:
                await wait_any(self._changed, timeout=deadline - time.monotonic())
            else:
                self._give_up_state("no router has elected this instance again")
                self._wake()

    def _note_notice(self, session: Session, details: dict[str, Any]) -> None:
        if session is not self._session:
            return
        notice = _Notice(details["step"], details["term"])
        if details["within"]:
            notice.backlog_due = time.monotonic() + details["within"] / 1000
        if self._tenure and (notice.step == "standby" or self._tenure.term < details["since"]):
            self._give_up_state("another instance may have been active")
        elif self._tenure and notice.term:
            self._tenure.term = notice.term
            begins_finish = notice.step == "finish" and self._notice.step != "finish"
            if begins_finish and self.has_state and self._tenure.loaded.is_set():
                self._timeline.change(True)  # the events that have waited for the election belong in the save
        self._follow(notice, details["message"])

    def _give_up_state(self, reason: str) -> None:
        if self._tenure and self._tenure.loaded.is_set() and not self._outdated:
            log.warning("the state of term %d is not saved: %s", self._tenure.term, reason)
            self._timeline.on_loss("the state is not saved")
        self._outdated = True
        self._timeline.interrupt()

    def _follow(self, notice: _Notice, refusal: str = "") -> None:
        if refusal and refusal != self.refusal:
            log.error("%s", refusal)
        self.refusal = refusal
        self._timeline.change(False if notice.step in ("none", "standby") else None)
        self._set_notice(notice)

    def _set_notice(self, notice: _Notice) -> None:
        self._notice = notice
        self._wake()

    def _wake(self) -> None:
        self._changed.set()
        self._changed = asyncio.Event()

    def _awaited_events(self) -> list[asyncio.Event]:
        tenure = self._tenure
        if not tenure:
            return [self._timeline.changed]
        return [tenure.ended, self._timeline.changed if tenure.loaded.is_set() else tenure.loaded]

    def _awaits_backlog(self) -> bool:
        """Reports whether a planned load is due, but for the standby's events."""
        notice = self._notice
        is_due = notice.backlog_due > 0 and not (notice.answered or self._tenure or self._stopping)
        return is_due and self._timeline.delays_load()

    async def _take_step(self) -> bool:
        """Takes the next step that is due, and reports whether there was one."""
        notice = self._notice
        tenure = self._tenure
        loaded = tenure if tenure and self.has_state and tenure.loaded.is_set() else None
        if tenure and tenure.ended.is_set():
            self._end_tenure(tenure)
        elif tenure and self._outdated and not tenure.dropped:
            await self._wait_for_jobs()
            tenure.drop()
        elif not notice.term or notice.answered or (tenure and tenure.saving):
            return False
        elif notice.step == "load":
            return self._advance_load(notice)
        elif notice.step == "finish":
            return self._advance_finish(notice, loaded is not None)
        elif loaded:
            if self._timeline.delayed:
                self._note_missed_events("their handlers have outlasted failover.finishWithin")
                self._timeline.give_up()
            await self._wait_for_jobs()
            if self._notice is notice:
                loaded.save()
        else:  # nothing is loaded, so nothing has changed
            self._outdated = tenure is not None
            self._report(notice)
        return True

    async def _wait_for_jobs(self) -> None:
        if self._jobs_idle:
            await self._jobs_idle.wait()

    def _advance_load(self, notice: _Notice) -> bool:
        tenure = self._tenure
        if tenure and self.has_state and tenure.loaded.is_set():
            self._backoff = FIRST_BACKOFF
            self._timeline.change(True)
            self._report(notice)
        elif self._stopping:
            notice.answered = True
        elif tenure or (self._awaits_backlog() and time.monotonic() < notice.backlog_due):
            return False
        else:
            self._load(notice)
            return True
        if self._stopping:
            self._ask("wamp.service.leave")
        return True

    def _load(self, notice: _Notice) -> None:
        if notice.backlog_due and self._timeline.has_backlog(False):
            log.error("while_active loads before the standby's events are handled, so that they may take effect twice")
            self._timeline.give_up()
            self._report(_Notice("finish"), failed=True)
        self._tenure = Tenure(self._function, notice.term, self._current)

    def _advance_finish(self, notice: _Notice, loaded: bool) -> bool:
        if loaded and self._timeline.delayed:
            return False
        missed = not loaded and self._timeline.has_backlog(None)
        if missed:
            self._note_missed_events("the instance hands over before its load has ended")
        self._report(notice, failed=missed)
        return True

    def _note_missed_events(self, reason: str) -> None:
        loss = f"while_active has not saved the effects of all events: {reason}"
        log.error("%s", loss)
        self._timeline.on_loss(loss)

    def _end_tenure(self, tenure: Tenure) -> None:
        self._tenure = None
        self._outdated = False
        self._wake()
        if tenure.saving:
            if tenure.error:
                log.error("while_active failed to save the state of term %d", tenure.term, exc_info=tenure.error)
                self._timeline.on_loss("the state is not saved")
            notice = self._notice if self._notice.step == "save" else _Notice("save", tenure.term)
            self._report(notice, failed=tenure.error is not None)
        elif not tenure.dropped:
            self._fail_load(tenure)
        elif tenure.error:
            log.error("while_active failed to clean up", exc_info=tenure.error)

    def _fail_load(self, tenure: Tenure) -> None:
        log.error("while_active failed to load; next attempt in %g s", self._backoff, exc_info=tenure.error)
        self._timeline.interrupt()
        notice = self._notice if self._notice.step == "load" else _Notice("load", tenure.term)
        self._report(notice, failed=tenure.error is not None)
        if self._retry:
            self._retry.cancel()
        self._retry = asyncio.get_running_loop().call_later(self._backoff, self._end_backoff, notice)
        self._backoff = min(2 * self._backoff, MAX_BACKOFF)

    def _end_backoff(self, notice: _Notice) -> None:
        notice.answered = False
        self._announce()
        self._wake()

    def _announce(self) -> None:
        term = self._tenure.term if self._tenure and self.has_state else 0
        self._ask("wamp.service.keep_state", [list(key) for key in self._procedures], term=term)

    def _report(self, notice: _Notice, failed: bool = False) -> None:
        notice.answered = True
        self._ask("wamp.service.report_state", notice.step, term=notice.term, failed=failed)

    def _ask(self, uri: str, *args: Any, **kwargs: Any) -> None:
        """Calls a procedure of the router. That fails only if the session ends, and the next one starts over."""
        if self._session:
            payload = self._session.codec.payload(args, kwargs)
            self._session.request(_messages.CALL, ({}, uri), payload).answer.add_done_callback(discard_error)
