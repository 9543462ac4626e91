"""The state of a Service's connection."""

import inspect
from collections.abc import Awaitable, Callable
from typing import Any, Literal

from ._runtime import Runtime
from ._tasks import log

State = Literal["connecting", "ready", "refused", "stopped"]
Listener = Callable[[State, str | None], Any]


class Status:
    """The state of one run, which calls the listeners at each change."""

    def __init__(self, listeners: list[Listener], runtime: Runtime) -> None:
        self.state: State = "stopped"
        self.refusal: str | None = None  # set in the state refused
        self._listeners = listeners
        self._runtime = runtime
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
                    self._runtime.spawn(_finish(result))

    def set_down(self, refusal: str | None) -> None:
        self.set("refused" if refusal else "connecting", refusal)


async def _finish(result: Awaitable[Any]) -> None:
    try:
        await result
    except Exception:
        log.exception("on_state failed")
