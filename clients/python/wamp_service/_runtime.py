"""The settings and state that all handlers of one run of a Service share."""

import asyncio
import logging
from collections.abc import Callable, Coroutine
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any

from ._codec import Codec
from ._middleware import Hook
from ._refusals import RefusalLog
from ._threads import Threads
from ._timeline import Timeline

# The most topics with a gap to name in the log at once. A reconnect can cause a gap in each of thousands.
_MAX_LOGGED_GAPS = 10


@dataclass
class Runtime:
    codec: Codec
    validate: bool
    max_backlog: int
    grace_period: float
    threads: Threads
    current: ContextVar[Any]  # the Invocation, Event, Lease or Tenure of the running handler or job
    validate_results: bool
    hooks: list[Hook]
    address: Callable[[], str | None]  # returns the router's address, for spans
    # Called with each logged error that reaches no caller. The test client re-raises these errors, and assertRaises
    # closes the coroutines in a traceback. So call it only from a coroutine that is about to return.
    on_failure: Callable[[Exception], None] = lambda _: None
    # True if a caller gets the text of a handler's unexpected error. Only the test client sets it.
    shows_causes: bool = False
    # Maps each running handler's task to the URI of its procedure or topic. A stopping service waits for these tasks.
    running: dict[asyncio.Task[None], str] = field(default_factory=dict)
    # Maps the URI and match of each procedure with a concurrency to the tasks of its open calls, oldest first, and
    # each task to the declaration whose handler it runs. No inner dictionary is empty.
    limited: dict[tuple[str, str], dict[asyncio.Task[None], object]] = field(default_factory=dict)
    timeline: Timeline = field(default_factory=Timeline)
    # Returns why the declared procedures and the jobs must not run, or "".
    refusal: Callable[[], str] = lambda: ""
    gaps: RefusalLog = field(default_factory=lambda: RefusalLog(logging.WARNING, _MAX_LOGGED_GAPS))

    def spawn(self, uri: str, coroutine: Coroutine[Any, Any, None]) -> "asyncio.Task[None]":
        task = asyncio.create_task(coroutine)
        self.running[task] = uri
        task.add_done_callback(self.running.pop)
        return task
