"""Finds the run of an on_session step to which a subscription or registration belongs.

Both outlive a session, so each run of a step replaces those of its earlier runs.
"""

import itertools
from contextvars import ContextVar
from dataclasses import dataclass, field

_numbers = itertools.count()


@dataclass(frozen=True)
class StepRun:
    """One attempt of one step."""

    step: object  # equal in all runs of a step
    number: int = field(default_factory=_numbers.__next__)


# Set while a step runs. The tasks and threads that it starts inherit the value.
current_run: ContextVar[StepRun | None] = ContextVar("wamp_service_step", default=None)


def replaces(later: StepRun | None, earlier: StepRun | None) -> bool:
    """Reports whether a declaration of the run later replaces one of the run earlier. None is outside on_session."""
    return later is not None and earlier is not None and later.step == earlier.step and later.number > earlier.number
