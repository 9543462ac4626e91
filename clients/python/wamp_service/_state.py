"""The state of a Service's connection."""

import asyncio
import inspect
from collections.abc import Awaitable, Callable
from typing import Any, Literal

from ._tasks import log

State = Literal["connecting", "ready", "refused", "stopped"]
"""The state of a connection, as in `Service.state`."""
Listener = Callable[[State, str | None], Any]


class Status:
    """Holds the connection state of one run, and calls the listeners at each change."""

    def __init__(self, listeners: list[Listener]) -> None:
        self.state: State = "stopped"
        self.refusal: str | None = None  # the error URI while state is "refused"
        self.running: set[asyncio.Task[None]] = set()  # the async listeners that the end of the run waits for
        self._listeners = listeners
        self._reported: tuple[State, str | None] = (self.state, self.refusal)

    def set(self, state: State, refusal: str | None = None) -> None:
        self.state = state
        self.refusal = refusal
        if self._reported == (state, refusal):
            return
        self._reported = (state, refusal)
        for listener in list(self._listeners):
            try:
                result = listener(state, refusal)
            except Exception:
                log.exception("on_state failed")
            else:
                if inspect.isawaitable(result):
                    task = asyncio.create_task(_finish(result))
                    self.running.add(task)
                    task.add_done_callback(self.running.discard)

    def set_down(self, refusal: str | None) -> None:
        self.set("refused" if refusal else "connecting", refusal)


async def _finish(result: Awaitable[Any]) -> None:
    try:
        await result
    except Exception:
        log.exception("on_state failed")
