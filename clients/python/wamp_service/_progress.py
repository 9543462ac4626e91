"""How far the jobs have read their topics. Requests for the lease report it, for the routers' status and metrics."""

import time
from collections.abc import Callable

Entry = dict[str, object]

# Routers show a gap for this many seconds, and the next router does not know of it.
_GAP_REPORTED_FOR = 300
# Routers read no more, and a request for the lease must stay small.
_MAX_ENTRIES = 32


class Progress:
    """The readings of a Service, and their recent gaps. It outlives leases and sessions."""

    def __init__(self) -> None:
        self.readings: list[Callable[[], Entry]] = []
        # By topic and match, the time for each of the fields gap_ago and loss_ago.
        self._gaps: dict[tuple[str, str], dict[str, float]] = {}

    def note_gap(self, topic: str, match: str, lost: bool) -> None:
        times = self._gaps.setdefault((topic, match), {})
        times["gap_ago"] = time.monotonic()
        if lost:
            times["loss_ago"] = times["gap_ago"]

    def report(self) -> list[Entry]:
        """Returns the argument reading of a request about the lease."""
        now = time.monotonic()
        self._gaps = {key: times for key, times in self._gaps.items() if now - times["gap_ago"] < _GAP_REPORTED_FOR}
        entries: list[Entry] = []
        for (topic, match), times in self._gaps.items():
            ages = {field: round(1000 * (now - at)) for field, at in times.items()}
            entries.append({"topic": topic, "match": match, **ages})
        entries.extend(describe() for describe in self.readings)
        return entries[:_MAX_ENTRIES]
