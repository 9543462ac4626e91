"""Records the publications that fail without raising an error in the program, for the log and the exit status."""

import asyncio
import logging

from ._errors import CallError
from ._refusals import RefusalLog
from ._tasks import discard_error

# The most failed tasks to keep while the program may still await them.
_MAX_TASKS = 1000


class Losses:
    """The lost publications of one run of a Service."""

    def __init__(self, stopping: asyncio.Event) -> None:
        self.at_any_time = False  # true if a publication was lost that the program has not awaited
        self.during_stop = False  # true if that has happened after the stop began
        self._stopping = stopping
        self._log = RefusalLog(logging.WARNING)
        # Maps each task of the program that has failed in publish to whether the service was stopping, oldest first.
        self._tasks: dict[asyncio.Task[None], bool] = {}
        self._closed = False

    def log(self, topic: str, error: CallError) -> None:
        self._log.write(f"cannot publish to {topic}: {error}")

    def add(self, topic: str, error: CallError) -> None:
        """Records a publication that the program cannot await."""
        self.log(topic, error)
        self._count(self._stopping.is_set())

    def add_task(self, task: "asyncio.Task[None]") -> None:
        """Records a task that has failed in publish. It counts as lost unless the program retrieves its error."""
        self._tasks[task] = self._stopping.is_set()
        while len(self._tasks) > (0 if self._closed else _MAX_TASKS):
            self._judge_oldest()

    def close(self) -> None:
        self._closed = True
        while self._tasks:
            self._judge_oldest()

    def _judge_oldest(self) -> None:
        task = next(iter(self._tasks))
        during_stop = self._tasks.pop(task)
        # asyncio has no public way to ask whether an exception was retrieved.
        if getattr(task, "_log_traceback", False):
            self._count(during_stop)
        discard_error(task)  # otherwise asyncio would log a traceback for each of these tasks

    def _count(self, during_stop: bool) -> None:
        self.at_any_time = True
        self.during_stop |= during_stop
