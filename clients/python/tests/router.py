"""A fake router whose messages each test scripts."""

import asyncio
import json
import logging
import os
import unittest
from collections.abc import Awaitable, Callable
from typing import Any, Literal, TypeVar
from unittest import mock

import msgpack
from autobahn.asyncio.websocket import WebSocketServerFactory, WebSocketServerProtocol
from wamp_service import Service

HELLO = 1
WELCOME = 2
ABORT = 3
GOODBYE = 6
ERROR = 8
PUBLISH = 16
PUBLISHED = 17
SUBSCRIBE = 32
SUBSCRIBED = 33
UNSUBSCRIBE = 34
UNSUBSCRIBED = 35
EVENT = 36
CALL = 48
CANCEL = 49
RESULT = 50
REGISTER = 64
REGISTERED = 65
UNREGISTER = 66
UNREGISTERED = 67
INVOCATION = 68
INTERRUPT = 69
YIELD = 70

T = TypeVar("T")


async def soon(awaitable: Awaitable[T]) -> T:
    """Awaits a result. The timeout only keeps a failing test from hanging."""
    return await asyncio.wait_for(awaitable, 60)


class Peer(WebSocketServerProtocol):
    """The router's side of one connection."""

    hello: dict[str, Any]  # the details of the client's HELLO

    def onConnect(self, request: Any) -> str:
        self.inbox: asyncio.Queue[list[Any]] = asyncio.Queue()
        self.factory.peers.put_nowait(self)
        [protocol] = request.protocols
        self.binary = protocol == "wamp.2.msgpack"
        return str(protocol)

    def onMessage(self, payload: bytes, binary: bool) -> None:
        assert binary == self.binary, "the type of the frame does not fit the serialization"
        self.inbox.put_nowait(msgpack.unpackb(payload) if binary else json.loads(payload))

    def send(self, *fields: Any) -> None:
        self.sendMessage(msgpack.packb(fields) if self.binary else json.dumps(fields).encode(), self.binary)

    def drop(self) -> None:
        if self.transport:
            self.transport.abort()

    async def expect(self, kind: int) -> list[Any]:
        fields = await soon(self.inbox.get())
        assert fields[0] == kind, f"got {fields}, want a message of type {kind}"
        return fields

    async def expect_call(self, uri: str) -> list[Any]:
        call = await self.expect(CALL)
        assert call[3] == uri, f"got {call}, want a call of {uri}"
        return call

    async def accept_registration(self, registration: int = 1) -> None:
        self.send(REGISTERED, (await self.expect(REGISTER))[1], registration)


class RouterTest(unittest.IsolatedAsyncioTestCase):
    """A test case with a fake router, and a service for that router that is not started yet."""

    serializer: Literal["json", "msgpack"] = "json"

    async def asyncSetUp(self) -> None:
        asyncio.get_running_loop().set_debug(False)
        self.factory = WebSocketServerFactory(loop=asyncio.get_running_loop())
        self.factory.protocol = Peer
        self.factory.setProtocolOptions(openHandshakeTimeout=0)
        self.factory.peers = asyncio.Queue()
        self.server = await asyncio.get_running_loop().create_server(self.factory, "127.0.0.1", 0)
        self.address = f"ws://127.0.0.1:{self.server.sockets[0].getsockname()[1]}"
        with mock.patch.dict(os.environ, clear=True):
            self.service = Service(self.address, redial_after=60, serializer=self.serializer)
        self.peer: Peer
        self.log: list[str] = []
        handler = logging.Handler()
        handler.emit = lambda record: self.log.append(handler.format(record))  # type: ignore[method-assign]
        logging.getLogger("wamp_service").addHandler(handler)
        self.addCleanup(logging.getLogger("wamp_service").removeHandler, handler)

    async def asyncTearDown(self) -> None:
        self.server.close()
        if hasattr(self, "peer"):
            self.peer.drop()
        await soon(self.service._wamp_service.run.stop())  # Service.stop would raise for what the test has lost

    async def join(self, **abilities: Any) -> Peer:
        """Starts the service unless it has joined before, and welcomes its next connection."""
        if not hasattr(self, "peer"):
            await self.service.start()
        return await self.welcome(**abilities)

    async def welcome(self, **abilities: Any) -> Peer:
        self.peer = await soon(self.factory.peers.get())
        self.peer.hello = (await self.peer.expect(HELLO))[2]
        self.peer.send(WELCOME, 1, {"roles": {"dealer": {}, "broker": {}}, "x_marks_refusals": True, **abilities})
        return self.peer

    async def until(self, condition: Callable[[], object]) -> None:
        async def poll() -> None:
            while not condition():
                await asyncio.sleep(0.005)

        await soon(poll())
