"""Autobahn's WebSocket transport, with detection of a dead router."""

import asyncio
import contextvars
import functools
import os
import time
import weakref
from collections.abc import Callable
from typing import Any

from autobahn.asyncio.websocket import WampWebSocketClientFactory, WampWebSocketClientProtocol
from autobahn.exception import Disconnected

from ._autobahn import serializer_for
from ._frames import Splitter
from ._outbox import Outbox
from ._settings import Settings
from ._sockets import connect
from ._tasks import log, wait_any

# The silence timeout is divided into this many checks.
_CHECKS_PER_TIMEOUT = 8
# A warning is logged if the event loop is blocked for this many seconds. From 2.5 s on, a job can lose a lease of the
# default duration.
_STALL = 2.0
# After sending this many bytes, a streaming handler pings the router and waits for the pong, which shows that the
# router has read them. Otherwise megabytes could pile up in TCP buffers, since a router reads only as fast as the
# stream's caller. The wait is limited, because a router may leave a ping unanswered.
_MAX_UNREAD = 1 << 20
_READ_PING = b"read"
_READ_WAIT = 1.0
# The most bytes of one read, as in asyncio.
_READ_SIZE = 256 << 10
# The error reasons with which OpenSSL versions report a server that answers in plain text.
_NOT_TLS = ("WRONG_VERSION_NUMBER", "RECORD_LAYER_FAILURE")

# Without a buffer of the protocol, asyncio maps and unmaps memory for each read. The connections of a loop share one,
# because each copies its bytes right after the read.
_read_buffers: "weakref.WeakKeyDictionary[asyncio.AbstractEventLoop, memoryview]" = weakref.WeakKeyDictionary()


def _read_buffer() -> memoryview:
    loop = asyncio.get_running_loop()
    if loop not in _read_buffers:
        _read_buffers[loop] = memoryview(bytearray(_READ_SIZE))
    return _read_buffers[loop]


class HandshakeError(ConnectionError):
    """The WebSocket handshake has failed. retry_after is the response's header Retry-After, or empty."""

    def __init__(self, reason: str, retry_after: str) -> None:
        super().__init__(reason)
        self.retry_after = retry_after


class Protocol(WampWebSocketClientProtocol, asyncio.BufferedProtocol):
    """One WebSocket. Autobahn's autoPingTimeout is not used: it also expires while a large message arrives."""

    def __init__(self) -> None:
        super().__init__()
        self._outbox = Outbox(self._write)
        self._splitter = Splitter(self.onMessage, super().data_received)
        self._buffer = _read_buffer()
        # The context of received messages, and so of handlers. asyncio would use that of the last resume_reading.
        self._context = contextvars.copy_context()
        self.closed = asyncio.Event()
        self.writable = asyncio.Event()
        self.writable.set()
        # Called first with each received message. If it returns true, Autobahn does not see the message.
        self.intercept: Callable[[bytes], bool] = lambda _: False
        # Called with each message that Autobahn sends. If it returns true, the message is not sent.
        self.intercept_sent: Callable[[Any], bool] = lambda _: False
        # The number of silence checks since the last received byte. Unlike a clock, it stops while the event loop is
        # blocked.
        self._quiet = 0
        self._reading = True
        self.unread = 0  # bytes that were sent since the last _READ_PING
        self._caught_up = asyncio.Event()
        self._caught_up.set()

    def onPong(self, payload: bytes) -> None:
        if payload == _READ_PING:
            self._caught_up.set()

    async def wait_for_router(self) -> None:
        """Returns when the router has nearly caught up with what was sent, or after a second."""
        if self.unread > _MAX_UNREAD and self.isOpen():
            self.unread = 0
            self._caught_up.clear()
            self.sendPing(_READ_PING)
        if not self._caught_up.is_set():
            await wait_any(self._caught_up, self.closed, timeout=_READ_WAIT)
            self._caught_up.set()

    def onMessage(self, payload: bytes, binary: bool) -> None:
        if self.state != self.STATE_CLOSED and not self.intercept(payload):
            super().onMessage(payload, binary)

    def send(self, msg: Any) -> None:
        if not self.intercept_sent(msg):
            super().send(msg)

    def post(self, message: bytes, binary: bool, at_once: bool) -> bool:
        """Sends a message, at once or with the others of this pass of the loop.

        It reports false if the WebSocket is closing.
        """
        if self.state != self.STATE_OPEN:
            return False
        self.unread += len(message)
        self._outbox.add(message, binary, at_once)
        return True

    def sendMessage(self, payload: bytes, isBinary: bool = False) -> None:
        # A program that uses Autobahn's session may block right after a publish.
        if not self.post(payload, isBinary, at_once=True):
            raise Disconnected("the WebSocket is not open")

    def sendData(self, data: bytes, *args: Any, **kwargs: Any) -> None:
        self._outbox.flush()
        self._write(data)

    def _write(self, data: bytes) -> None:
        # After a write has failed, asyncio warns of each further one until the event loop reports the loss.
        if self.transport and not self.transport.is_closing():
            self.transport.write(data)

    def failHandshake(self, reason: str) -> None:
        """Ends a refused handshake without Autobahn's warning for each attempt. The package logs the reason once."""
        self.wasNotCleanReason = reason
        self.drop()

    def handshake_error(self) -> HandshakeError:
        """Returns the error for a connection that has closed before the WebSocket was open."""
        headers = getattr(self, "http_headers", None) or {}  # Autobahn sets it when a response has arrived
        reason = self.wasNotCleanReason or "the WebSocket handshake failed"
        return HandshakeError(reason, headers.get("retry-after", ""))

    def get_buffer(self, sizehint: int) -> memoryview:
        return self._buffer

    def buffer_updated(self, nbytes: int) -> None:
        self.data_received(self._buffer[:nbytes].tobytes())

    def data_received(self, data: bytes) -> None:
        self._quiet = 0
        self._context.run(self._splitter.feed, data)

    def set_reading(self, reading: bool) -> None:
        if reading == self._reading or not self.transport:
            return
        self._reading = reading
        if reading:
            self.transport.resume_reading()
        else:
            self.transport.pause_reading()

    def pause_writing(self) -> None:
        self.writable.clear()

    def resume_writing(self) -> None:
        self.writable.set()

    def connection_lost(self, exc: Exception | None) -> None:
        self._outbox.discard()
        super().connection_lost(exc)
        self.closed.set()
        self.writable.set()

    def drop(self) -> None:
        if self.transport:
            self._outbox.flush()
            self.transport.abort()

    def close_after_fork(self) -> None:
        """Closes a forked process's copy of the socket, which would keep the connection open beyond the parent's end.

        The descriptor stays allocated, because the socket object still owns its number.
        """
        self._outbox.discard()
        socket = self.transport.get_extra_info("socket") if self.transport else None
        if socket and socket.fileno() >= 0:
            with open(os.devnull) as null:
                os.dup2(null.fileno(), socket.fileno(), inheritable=False)

    async def wait_for_silence(self, timeout: float) -> None:
        """Returns when the router has sent nothing for timeout seconds, during which the socket was read."""
        self.sendPing()  # a busy router sends heartbeats only to clients that have pinged
        while self._quiet < _CHECKS_PER_TIMEOUT:
            await _sleep_and_report_stall(timeout / _CHECKS_PER_TIMEOUT)
            self._quiet = self._quiet + 1 if self._reading else 0
            # Ping a quiet router. Also ping while reading is paused, when only a write can reveal a closed connection.
            if self._quiet == 2 or not self._reading:
                self.sendPing()


class _ProtocolWithHeaders(Protocol):
    """Adds headers to the handshake's request. Autobahn's option for that would write their values to its debug log."""

    def __init__(self, headers: dict[str, str]) -> None:
        super().__init__()
        self._header_lines = b"".join(b"%b: %b\r\n" % (key.encode(), value.encode()) for key, value in headers.items())

    def sendData(self, data: bytes, *args: Any, **kwargs: Any) -> None:
        if self.state == self.STATE_CONNECTING:
            data = data.removesuffix(b"\r\n") + self._header_lines + b"\r\n"
        super().sendData(data, *args, **kwargs)


async def _sleep_and_report_stall(seconds: float) -> None:
    """Sleeps, and warns if the event loop resumes late. A blocked loop cannot be told from a paused process."""
    due = time.monotonic() + seconds
    try:
        await asyncio.sleep(seconds)
    finally:  # also check after a cancellation: a blocked loop can end the session, which cancels this sleep
        late = time.monotonic() - due
        if late > _STALL:
            log.warning(
                "the event loop did not run for %.1f s, which can cost the lease and the connection: "
                "either code blocked the loop, or the process was paused or starved of CPU. "
                "Put blocking code into a plain def handler or job, or into asyncio.to_thread",
                late,
            )


async def dial(address: str, settings: Settings, session: Any, headers: dict[str, str]) -> Protocol:
    """Connects to a router. The WebSocket handshake follows, and then Autobahn opens the session."""
    loop = asyncio.get_running_loop()
    serializers = [serializer_for(settings.codec)]
    factory = WampWebSocketClientFactory(lambda: session, url=address, serializers=serializers, loop=loop)
    factory.protocol = functools.partial(_ProtocolWithHeaders, headers) if headers else Protocol
    if "user-agent" in map(str.lower, headers):
        factory.useragent = None
    factory.setProtocolOptions(openHandshakeTimeout=0)  # dial's caller has its own timeout
    tls = settings.tls() if factory.isSecure else None
    name = (settings.server_name or factory.host) if tls else None
    open_socket = settings.proxy.connect if settings.proxy else connect
    sock = await open_socket(factory.host, factory.port)
    protocol: Protocol
    try:
        _, protocol = await loop.create_connection(factory, sock=sock, ssl=tls, server_hostname=name)
    except OSError as error:
        if tls and (isinstance(error, ConnectionResetError) or getattr(error, "reason", None) in _NOT_TLS):
            cause = str(error) or type(error).__name__
            raise ConnectionError(f"{cause}; if the port does not serve TLS, use ws://") from error
        raise
    return protocol
