"""Autobahn's WebSocket transport, with detection of a dead router."""

import asyncio
import json
from typing import Any

from autobahn.asyncio.websocket import WampWebSocketClientFactory, WampWebSocketClientProtocol
from autobahn.wamp import message
from autobahn.wamp.serializer import JsonObjectSerializer, Serializer

from ._errors import INVALID_PAYLOAD, PAYLOAD_SIZE_EXCEEDED, PayloadError
from ._settings import Settings

# The silence timeout is divided into this many checks.
_CHECKS = 8
# Where the details are in the messages whose details Autobahn drops in part.
_DETAILS_INDEX = {message.Invocation.MESSAGE_TYPE: 3, message.Event.MESSAGE_TYPE: 3}


class _Json(JsonObjectSerializer):
    """Keeps the details of the latest INVOCATION or EVENT, such as _term and _position."""

    def __init__(self) -> None:
        super().__init__()
        self.details: dict[str, Any] = {}

    def unserialize(self, payload: bytes) -> Any:
        try:
            messages = super().unserialize(payload)
        except ValueError:  # a string begins with the mark for binary data, but is not base64
            messages = [json.loads(payload)]
        fields = messages[0]
        if fields[0] in _DETAILS_INDEX:
            self.details = fields[_DETAILS_INDEX[fields[0]]]
        return messages


class _Serializer(Serializer):
    SERIALIZER_ID = "json"

    def __init__(self) -> None:
        self.json = _Json()
        super().__init__(self.json)


def encode(msg: Any, max_size: int) -> bytes:
    """Returns a message as JSON, or raises PayloadError. A router ends the session for a message above its limit."""
    try:
        payload: bytes = _Json().serialize(msg.marshal())
    except Exception as error:
        raise PayloadError(INVALID_PAYLOAD, f"not valid JSON: {error}") from None
    if len(payload) > max_size:
        raise PayloadError(PAYLOAD_SIZE_EXCEEDED, f"the message has {len(payload)} bytes, and the limit is {max_size}")
    return payload


def decode(payload: bytes) -> Any:
    """Returns the message that encode has written."""
    return _Serializer().unserialize(payload)[0]


class Protocol(WampWebSocketClientProtocol):
    """One WebSocket. Autobahn's autoPingTimeout is not used: it also expires while a large message arrives."""

    def __init__(self) -> None:
        super().__init__()
        self.closed = asyncio.Event()
        self.writable = asyncio.Event()
        self.writable.set()
        # Checks since the last byte. Unlike a clock, they stop while the event loop is blocked.
        self._quiet = 0

    @property
    def details(self) -> dict[str, Any]:
        """All details of the INVOCATION or EVENT that is being dispatched."""
        serializer: _Serializer = self._serializer
        return serializer.json.details

    def data_received(self, data: bytes) -> None:
        self._quiet = 0
        super().data_received(data)

    def pause_writing(self) -> None:
        self.writable.clear()

    def resume_writing(self) -> None:
        self.writable.set()

    def connection_lost(self, exc: Exception | None) -> None:
        super().connection_lost(exc)
        self.closed.set()
        self.writable.set()

    def drop(self) -> None:
        if self.transport:
            self.transport.abort()

    async def wait_for_silence(self, timeout: float) -> None:
        """Returns when the router has sent nothing for timeout seconds."""
        self.sendPing()  # a busy router sends heartbeats only to clients that have pinged
        while self._quiet < _CHECKS:
            await asyncio.sleep(timeout / _CHECKS)
            self._quiet += 1
            if self._quiet == 2:
                self.sendPing()


async def dial(address: str, settings: Settings, session: Any) -> Protocol:
    """Connects to a router. The WebSocket handshake follows, and then Autobahn opens the session."""
    loop = asyncio.get_running_loop()
    factory = WampWebSocketClientFactory(lambda: session, url=address, serializers=[_Serializer()], loop=loop)
    factory.protocol = Protocol
    factory.setProtocolOptions(openHandshakeTimeout=0)  # the caller has a timeout
    protocol: Protocol
    _, protocol = await loop.create_connection(
        factory,
        factory.host,
        factory.port,
        ssl=settings.tls() if factory.isSecure else None,
        server_hostname=settings.server_name if factory.isSecure else None,
    )
    return protocol
