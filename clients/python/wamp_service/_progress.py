"""Tracks how far background jobs have read their topics.

Lease requests report this progress to the routers, for their status and metrics.
"""

import time
from collections.abc import Callable

Entry = dict[str, object]

# For how many seconds lease requests keep reporting that a job may have missed events. Routers show such a gap that
# long, and after a reconnect the new router has no record of it.
_GAP_REPORTED_FOR = 300
# The most topics whose reading progress a lease request reports. Routers ignore further ones, and a lease request must
# stay small.
_MAX_ENTRIES = 32


class Progress:
    """Tracks the topics that a Service's jobs read, and recent gaps in their events.

    It outlives leases and sessions.
    """

    def __init__(self) -> None:
        self.readings: list[Callable[[], Entry]] = []
        # Maps (topic, match) to the monotonic times of the last gap ("gap_ago") and the last proven loss ("loss_ago").
        self._gaps: dict[tuple[str, str], dict[str, float]] = {}

    def note_gap(self, topic: str, match: str, lost: bool) -> None:
        times = self._gaps.setdefault((topic, match), {})
        times["gap_ago"] = time.monotonic()
        if lost:
            times["loss_ago"] = times["gap_ago"]

    def report(self) -> list[Entry]:
        """Returns the value of the keyword argument "reading" for a lease request."""
        now = time.monotonic()
        self._gaps = {key: times for key, times in self._gaps.items() if now - times["gap_ago"] < _GAP_REPORTED_FOR}
        entries: list[Entry] = []
        for (topic, match), times in self._gaps.items():
            ages = {field: round(1000 * (now - at)) for field, at in times.items()}
            entries.append({"topic": topic, "match": match, **ages})
        entries.extend(describe() for describe in self.readings)
        return entries[:_MAX_ENTRIES]
