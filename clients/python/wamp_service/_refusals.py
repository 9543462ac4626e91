"""Logs failed calls, events and publications at a bounded rate."""

import math
import time

from ._tasks import log

_INTERVAL = 10.0


class RefusalLog:
    """Logs failures of one kind, such as arguments that do not fit their handler, in a few lines per _INTERVAL.

    Each line says how many failures were not logged since the previous line.
    """

    def __init__(self, level: int, lines: int = 1) -> None:
        self._level = level
        self._lines = lines
        self._interval_end = -math.inf
        self._lines_left = 0
        self._omitted = 0

    def write(self, text: str) -> None:
        now = time.monotonic()
        if now >= self._interval_end:
            self._interval_end = now + _INTERVAL
            self._lines_left = self._lines
        if not self._lines_left:
            self._omitted += 1
            return
        # Escape control characters, because the sender chooses the names of keyword arguments.
        line = text if text.isprintable() else repr(text)
        log.log(self._level, "%s%s", line, f" ({self._omitted} more were not logged)" if self._omitted else "")
        self._lines_left -= 1
        self._omitted = 0
