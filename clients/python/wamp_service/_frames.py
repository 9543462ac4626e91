"""WebSocket's frames (RFC 6455, section 5.2). Autobahn's code for them costs more than all the rest of a call."""

import os
import struct
from collections.abc import Callable, Iterator

# The parts of a frame's first byte.
_FINAL = 0x80
_CONTINUATION = 0x00
_TEXT = 0x01
_BINARY = 0x02
_WHOLE_TEXT = _FINAL | _TEXT
_WHOLE_BINARY = _FINAL | _BINARY
# The mask bit and the length codes of its second byte.
_MASKED = 0x80
_LENGTH_IN_2_BYTES = 126
_LENGTH_IN_8_BYTES = 127

_SHORT_HEAD = struct.Struct("!BB4s")
_MEDIUM_HEAD = struct.Struct("!BBH4s")
_LONG_HEAD = struct.Struct("!BBQ4s")
_END_OF_HANDSHAKE = b"\r\n\r\n"


def frame_head(size: int, binary: bool, mask: bytes) -> bytes:
    """Returns the head of a client's frame for a whole message."""
    first = _WHOLE_BINARY if binary else _WHOLE_TEXT
    if size < _LENGTH_IN_2_BYTES:
        return _SHORT_HEAD.pack(first, _MASKED | size, mask)
    if size < 1 << 16:
        return _MEDIUM_HEAD.pack(first, _MASKED | _LENGTH_IN_2_BYTES, size, mask)
    return _LONG_HEAD.pack(first, _MASKED | _LENGTH_IN_8_BYTES, size, mask)


def masks() -> Iterator[bytes]:
    """Yields unpredictable masks. It draws many at once, because each draw is a system call."""
    while True:
        for (mask,) in struct.iter_unpack("4s", os.urandom(1024)):
            yield mask


class Splitter:
    """Splits the bytes from a server into messages and the rest.

    on_message gets each message, and whether it is binary. on_other gets what Autobahn has to answer or refuse: the
    handshake, each control frame, and an invalid frame for each violation of the protocol.
    """

    def __init__(self, on_message: Callable[[bytes, bool], None], on_other: Callable[[bytes], None]) -> None:
        self._on_message = on_message
        self._on_other = on_other
        self._handshake_tail: bytes | None = b""  # the last bytes of the handshake so far; None after its end
        self._head = b""  # the head of an incomplete frame, or the beginning of that head
        self._pieces: list[bytes] = []  # the payload of that frame so far
        self._missing = 0  # the size of the rest of that payload; 0 while the head is incomplete
        self._fragments: list[bytes] = []  # the payloads of an incomplete message
        self._fragments_are_binary = False
        self._failed = False  # true after an invalid frame, behind which everything is ignored

    def feed(self, data: bytes) -> None:
        if self._handshake_tail is not None:
            data = self._after_handshake(self._handshake_tail, data)
        if self._failed:
            return
        start = self._missing
        if start:
            self._pieces.append(data[:start])
            self._missing = max(0, start - len(data))
            if self._missing:
                return
            payload = b"".join(self._pieces)
            self._pieces = []
            self._dispatch(self._head, payload)
        elif self._head:
            data = self._head + data
        self._split(data, start)

    def _after_handshake(self, tail: bytes, data: bytes) -> bytes:
        """Passes on the part of data that belongs to the handshake, and returns the rest."""
        _, found, rest = (tail + data).partition(_END_OF_HANDSHAKE)
        self._handshake_tail = None if found else (tail + data)[-len(_END_OF_HANDSHAKE) :]
        self._on_other(data[: len(data) - len(rest)])
        return rest

    def _split(self, data: bytes, start: int) -> None:
        """Handles the frames from an offset on, and keeps an incomplete one."""
        available = len(data)
        while available - start >= 2 and not self._failed:
            size = data[start + 1]
            body = start + 2
            if size >= _LENGTH_IN_2_BYTES:
                if size & _MASKED:
                    self._fail()
                    return
                body += 2 if size == _LENGTH_IN_2_BYTES else 8
                if body > available:
                    break
                size = int.from_bytes(data[start + 2 : body], "big")
            end = body + size
            if end > available:
                self._head = data[start:body]
                self._pieces = [data[body:]]
                self._missing = end - available
                return
            self._dispatch(data[start:body], data[body:end])
            start = end
        self._head = data[start:]

    def _dispatch(self, head: bytes, payload: bytes) -> None:
        first = head[0]
        if _WHOLE_TEXT <= first <= _WHOLE_BINARY and not self._fragments:
            self._on_message(payload, first == _WHOLE_BINARY)
            return
        opcode = first & ~_FINAL  # with the reserved bits, which make a frame invalid
        if opcode > _BINARY:
            self._on_other(head + payload)
        elif (opcode == _CONTINUATION) == bool(self._fragments):
            self._add_fragment(opcode, payload, bool(first & _FINAL))
        else:
            self._fail()

    def _add_fragment(self, opcode: int, payload: bytes, final: bool) -> None:
        if not self._fragments:
            self._fragments_are_binary = opcode == _BINARY
        self._fragments.append(payload)
        if final:
            message = b"".join(self._fragments)
            self._fragments = []
            self._on_message(message, self._fragments_are_binary)

    def _fail(self) -> None:
        """Makes Autobahn fail the connection, with a continuation of a message that it has not seen."""
        self._failed = True
        self._on_other(bytes([_FINAL | _CONTINUATION, 0]))
