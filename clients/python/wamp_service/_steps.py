"""Finds the run of an on_session step to which a subscription or registration belongs.

Both outlive a session, so each run of a step replaces those of its earlier runs.
"""

import contextlib
import inspect
import itertools
from collections.abc import Callable, Iterator
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any

_numbers = itertools.count()
# Holds one run, or none. Tasks and threads inherit the list, so emptying it ends the run for them too.
_current: "ContextVar[list[StepRun]]" = ContextVar("wamp_service_step")


@dataclass(frozen=True)
class StepRun:
    """One attempt of one step."""

    step: object  # equal in all runs of a step
    number: int = field(default_factory=_numbers.__next__)

    @contextlib.contextmanager
    def as_current(self) -> Iterator[None]:
        """Makes this the current run until the block ends."""
        held = [self]
        token = _current.set(held)
        try:
            yield
        finally:
            held.clear()
            _current.reset(token)


def current_run() -> StepRun | None:
    return next(iter(_current.get([])), None)


def replaces(later: StepRun | None, earlier: StepRun | None) -> bool:
    """Reports whether a declaration of the run later replaces one of the run earlier. None is outside on_session."""
    return later is not None and earlier is not None and later.step == earlier.step and later.number > earlier.number


def needs_argument(step: Callable[..., Any]) -> bool:
    """Reports whether step has a required parameter. It ignores a wrapped function's, which a decorator may supply."""
    try:
        inspect.signature(step, follow_wrapped=False).bind()
    except TypeError:
        return True
    except ValueError:  # a built-in function can lack a signature
        pass
    return False
