"""Tracks whether an instance is active, from the notices that its router sends.

The first read of Service.active cannot wait for a router, so each declared procedure asks for notices in its REGISTER.
A router sends none for a procedure without an election.
"""

from collections.abc import Callable, Sequence
from typing import Any

Key = tuple[str, str]  # a URI and its match policy

REPORTS_ACTIVITY = "x_reports_activity"  # the ability in WELCOME
REPORT_ACTIVITY = "x_report_activity"  # the option of REGISTER
LOST_SESSION = "x_lost_session"  # the option of REGISTER with the last session in which the instance was active
STATE_TOPIC = "wamp.session.on_state"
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
        self.procedures: Sequence[Key] = ()  # in the order of their declaration
        self.lost_session = 0  # the value of the option LOST_SESSION
        # Maps a procedure to "active", "standby", "undecided", "refused" or "none", which means that it has no
        # election. A procedure is absent while it awaits the answer to its REGISTER.
        self._states: dict[Key, str] = {}
        self._skipped = 0  # the number of leading procedures without an election

    @property
    def state(self) -> str | None:
        """The state of the first procedure with an election, through which a job would take its lease."""
        skipped = self._skipped
        return self._states.get(self.procedures[skipped]) if skipped < len(self.procedures) else "none"

    def note_notice(self, details: dict[str, Any]) -> None:
        state = "undecided" if details.get("undecided") else details["state"]
        self._set((details["procedure"], details["match"]), None if state == "unregistered" else state)

    def note_registered(self, key: Key) -> None:
        # For a procedure with an election, a notice has preceded REGISTERED.
        state = self._states.get(key, "refused")
        self._set(key, "none" if state == "refused" else state)

    def note_refused(self, key: Key, without_lease: bool) -> None:
        self._set(key, "none" if without_lease else "refused")

    def _set(self, key: Key, state: str | None) -> None:
        skipped = 0 if self._states.get(key) == "none" and state != "none" else self._skipped
        if state:
            self._states[key] = state
        else:
            self._states.pop(key, None)
        while skipped < len(self.procedures) and self._states.get(self.procedures[skipped]) == "none":
            skipped += 1
        self._skipped = skipped
        self.on_change()
