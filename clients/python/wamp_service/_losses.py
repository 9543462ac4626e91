"""Records the events that are lost without raising an error in the program, for the log and the exit status."""

import asyncio
import logging
import signal
from typing import NamedTuple

from ._errors import CANCELED, CallError
from ._refusals import RefusalLog
from ._tasks import discard_error

# The most failed tasks to keep while the program may still await them.
_MAX_TASKS = 1000


class _Loss(NamedTuple):
    """The circumstances in which a publication was lost."""

    during_stop: bool
    # True if the process had no handler for SIGTERM. It then stops only by ending on its own, as a script does.
    in_script: bool


class Losses:
    """The lost publications and dropped events of one run of a Service."""

    def __init__(self, stopping: asyncio.Event) -> None:
        self.at_any_time = False  # true if a publication was lost that the program has not awaited
        self.during_stop = False  # true if that has happened after the stop began
        self.in_script = False  # true if that has happened in a script
        self.dropped = ""  # describes the first drop of events that no on_gap has reported, or loss of add_in_stop
        self._stopping = stopping
        self._log = RefusalLog(logging.WARNING)
        # The tasks of the program that have failed in publish, oldest first.
        self._tasks: dict[asyncio.Task[None], _Loss] = {}
        self._closed = False

    def describe(self, at_any_time: bool) -> str:
        """Describes a loss, or returns "". A publication that was lost before the stop counts only with at_any_time."""
        lost = self.at_any_time if at_any_time else self.during_stop
        return "a publication that was not awaited has failed" if lost else self.dropped

    def log(self, topic: str, error: CallError) -> None:
        self._log.write(f"cannot publish to {topic}: {error}")

    def add(self, topic: str, error: CallError) -> None:
        """Records a publication that the program cannot await."""
        self.log(topic, error)
        self._count(self._now())

    def add_cut_off(self, topic: str) -> None:
        """Records a publication that the end of the event loop has canceled."""
        self.add(topic, CallError(CANCELED, ["the event loop has ended before the service"]))

    def add_drop(self, topic: str) -> None:
        """Records that a handler without on_gap has begun to lose events, because its queue is full."""
        self.dropped = self.dropped or f"events of {topic} were dropped because their handler was too slow"

    def add_in_stop(self, loss: str) -> None:
        """Records a loss of state or events if the service is stopping. An earlier one must not fail a later stop."""
        if self._stopping.is_set():
            self.dropped = self.dropped or loss

    def add_task(self, task: "asyncio.Task[None]") -> None:
        """Records a task that has failed in publish. It counts as lost unless the program retrieves its error."""
        self._tasks[task] = self._now()
        while len(self._tasks) > (0 if self._closed else _MAX_TASKS):
            self._judge_oldest()

    def close(self) -> None:
        self._closed = True
        while self._tasks:
            self._judge_oldest()

    def _judge_oldest(self) -> None:
        task = next(iter(self._tasks))
        loss = self._tasks.pop(task)
        # asyncio has no public way to ask whether an exception was retrieved.
        if getattr(task, "_log_traceback", False):
            self._count(loss)
        discard_error(task)  # otherwise asyncio would log a traceback for each of these tasks

    def _now(self) -> _Loss:
        return _Loss(self._stopping.is_set(), signal.getsignal(signal.SIGTERM) == signal.SIG_DFL)

    def _count(self, loss: _Loss) -> None:
        self.at_any_time = True
        self.during_stop |= loss.during_stop
        self.in_script |= loss.in_script
