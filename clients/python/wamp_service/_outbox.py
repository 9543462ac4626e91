"""Collects the messages of one pass of the event loop for one write, because a write costs more than a small message.

A handler that blocks the loop must not hold back the messages that were ready before it began. So call flush_outboxes
before running a function of the program.
"""

import asyncio
from collections.abc import Callable

from ._frames import frame_head, masks
from ._native import apply_mask
from ._tasks import has_ready_callbacks, is_standard_loop

# An outbox is written at once when it has this many bytes, so that the transport's flow control sees them.
_MAX_SIZE = 64 << 10
# A larger message is masked and written in pieces of this many bytes, because fresh memory for a whole copy costs more
# than the further writes. It must be a multiple of a mask's length.
_PIECE_SIZE = 256 << 10

# The outboxes that hold bytes, in all threads. A handler also blocks the other Services of its loop.
_filled: dict["Outbox", None] = {}


class Outbox:
    """The unwritten bytes of a connection. Its methods run on the event loop."""

    def __init__(self, write: Callable[[bytes], None]) -> None:
        self.loop = asyncio.get_running_loop()
        # uvloop collects the writes of a pass itself. A flush in the next pass would wait for that pass's handlers.
        self._collects = is_standard_loop(self.loop)
        self._write = write
        self._masks = masks()
        self._parts: list[bytes] = []
        self._size = 0
        self._scheduled = False  # true while the loop has a callback that flushes

    def add(self, message: bytes, binary: bool, at_once: bool = False) -> None:
        """Writes a message at once, or after the callbacks that the loop has ready, which may add further messages."""
        size = len(message)
        mask = next(self._masks)
        head = frame_head(size, binary, mask)
        if size > _PIECE_SIZE:
            self._write_in_pieces(head, message, mask)
            return
        body = apply_mask(message, mask)
        if not self._parts and (at_once or not (self._collects and has_ready_callbacks(self.loop))):
            self._write(head + body)
            return
        self._parts += (head, body)
        self._size += size
        _filled[self] = None
        if at_once or self._size >= _MAX_SIZE:
            self.flush()
        elif not self._scheduled:
            self._scheduled = True
            self.loop.call_soon(self._end_pass)

    def flush(self) -> None:
        if self._parts:
            data = b"".join(self._parts)
            self.discard()
            self._write(data)

    def discard(self) -> None:
        self._parts = []
        self._size = 0
        _filled.pop(self, None)

    def _write_in_pieces(self, head: bytes, message: bytes, mask: bytes) -> None:
        self.flush()
        self._write(head)
        view = memoryview(message)
        for start in range(0, len(view), _PIECE_SIZE):
            self._write(apply_mask(view[start : start + _PIECE_SIZE], mask))

    def _end_pass(self) -> None:
        self._scheduled = False
        self.flush()


def flush_outboxes() -> None:
    """Writes what all connections of the running loop have collected."""
    if _filled:
        loop = asyncio.get_running_loop()
        for outbox in _filled.copy():
            if outbox.loop is loop:
                outbox.flush()
