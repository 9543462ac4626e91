"""Tracks whether an instance is active, from the notices that its router sends.

The first read of Service.active cannot wait for a router, so each declared procedure asks for notices in its REGISTER.
A router sends none for a procedure without an election.
"""

from collections.abc import Callable, Iterable
from typing import Any

Key = tuple[str, str]  # a URI and its match policy

REPORTS_ACTIVITY = "x_reports_activity"  # the ability in WELCOME
REPORT_ACTIVITY = "x_report_activity"  # the option of REGISTER
ACTIVITY_TOPIC = "wamp.session.on_activity"

NO_ELECTION = (
    "active needs an election: declare a procedure of this Service in a WampService, or in a WampProcedure with "
    "failover whose invoke is single, first or last"
)
UNSUPPORTED = "active needs a router of wamp-operator 0.16.0 or later"


class Activity:
    """The state of the declared procedures in one session. Only the event loop changes it, and any thread reads it."""

    def __init__(self) -> None:
        self.on_change: Callable[[], None] = lambda: None
        # Maps a procedure to "active", "standby" or "none", which means that it has no election. A procedure is
        # absent while it is unregistered and may have one.
        self._states: dict[Key, str] = {}

    def note_notice(self, details: dict[str, Any]) -> None:
        state = details["state"]
        self._set((details["procedure"], details["match"]), None if state == "unregistered" else state)

    def note_registered(self, key: Key) -> None:
        # For a procedure with an election, a notice has preceded REGISTERED.
        self._set(key, self._states.get(key, "none"))

    def note_refused(self, key: Key, without_lease: bool) -> None:
        self._set(key, "none" if without_lease else None)

    def is_active(self, procedures: Iterable[Key]) -> bool:
        """Returns the state of the first procedure with an election, through which a job would take its lease."""
        for key in procedures:
            state = self._states.get(key)
            if state != "none":
                return state == "active"
        raise RuntimeError(NO_ELECTION)

    def _set(self, key: Key, state: str | None) -> None:
        if state:
            self._states[key] = state
        else:
            self._states.pop(key, None)
        self.on_change()
