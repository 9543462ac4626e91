"""What the handlers of one run of a Service share."""

import asyncio
from collections.abc import Callable, Coroutine
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any

from ._middleware import Hook
from ._threads import Threads


@dataclass
class Runtime:
    validate: bool
    max_backlog: int
    grace_period: float
    threads: Threads
    current: ContextVar[Any]  # the Invocation, Event or Lease of the asking code
    validate_results: bool
    hooks: list[Hook]
    address: Callable[[], str | None]  # returns that of the router, for spans
    # Gets the errors that no caller sees, after they were logged. The test client raises them, so call it from a
    # coroutine that returns next: assertRaises closes the coroutines in a traceback.
    on_failure: Callable[[Exception], None] = lambda _: None
    # A stopping service waits for these tasks. Each has the URI of its procedure or topic.
    running: dict[asyncio.Task[None], str] = field(default_factory=dict)

    def spawn(self, uri: str, coroutine: Coroutine[Any, Any, None]) -> "asyncio.Task[None]":
        task = asyncio.create_task(coroutine)
        self.running[task] = uri
        task.add_done_callback(self.running.pop)
        return task
