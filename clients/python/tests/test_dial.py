"""Tests how the package opens a connection to an address."""

import asyncio
import contextlib
import socket
from typing import Any
from unittest import mock

from wamp_service import Service
from wamp_service._transport import Protocol

from .router import RouterTest, soon


class DialTest(RouterTest):
    async def test_name_is_looked_up_without_the_default_executor(self) -> None:
        await asyncio.get_running_loop().shutdown_default_executor()
        self.service = Service(self.address.replace("127.0.0.1", "localhost"), redial_after=60)
        await self.service.start()
        await self.until(lambda: self.log or not self.factory.peers.empty())
        self.assertEqual(self.log, [])
        await self.welcome()

    async def test_silent_and_refusing_addresses_are_passed_over(self) -> None:
        loop = asyncio.get_running_loop()
        sock_connect = loop.sock_connect
        sockets: dict[str, socket.socket] = {}

        async def connect(sock: socket.socket, address: Any) -> None:
            sockets[address[0]] = sock
            if address[0] == "silent":
                await asyncio.Event().wait()
            if address[0] == "refusing":
                raise ConnectionRefusedError
            await sock_connect(sock, address)

        addresses = [("silent", 1), ("refusing", 1), self.server.sockets[0].getsockname()]
        found = [(socket.AF_INET, socket.SOCK_STREAM, 0, "", address) for address in addresses]
        self.service = Service("ws://router.invalid", redial_after=60)
        with mock.patch("socket.getaddrinfo", return_value=found), mock.patch.object(loop, "sock_connect", connect):
            await self.join()
        await soon(self.service.ready())
        self.assertEqual([host for host, sock in sockets.items() if sock.fileno() >= 0], ["127.0.0.1"])
        self.assertTrue(sockets["127.0.0.1"].getsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY))

    async def test_tls_at_a_plain_port_names_the_likely_cause(self) -> None:
        for answer in b"", b"HTTP/1.1 400 Bad Request\r\n\r\n":

            async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, answer: bytes = answer) -> None:
                await reader.read(1)
                writer.write(answer)
                writer.close()

            self.log.clear()
            server = await asyncio.start_server(serve, "127.0.0.1", 0)
            self.addCleanup(server.close)
            async with Service(f"wss://127.0.0.1:{server.sockets[0].getsockname()[1]}", redial_after=60):
                await self.until(lambda: self.log)
            self.assertIn("does not serve TLS, use ws://", self.log[0])

    async def test_refused_handshakes_are_logged_once(self) -> None:
        attempts = 0

        async def gateway(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            nonlocal attempts
            with contextlib.closing(writer), contextlib.suppress(asyncio.IncompleteReadError):
                await reader.readuntil(b"\r\n\r\n")
                attempts += 1
                writer.write(b"HTTP/1.1 401 Unauthorized\r\nContent-Length: 0\r\n\r\n")

        server = await asyncio.start_server(gateway, "127.0.0.1", 0)
        self.addCleanup(server.close)
        with mock.patch.object(Protocol, "log") as autobahn_log:
            async with Service(f"ws://127.0.0.1:{server.sockets[0].getsockname()[1]}", redial_after=60) as service:
                await self.until(lambda: attempts >= 3)
                self.assertEqual(service.state, "connecting")
        self.assertEqual(autobahn_log.warn.mock_calls, [])
        self.assertEqual(len(self.log), 1, self.log)
        self.assertIn("401", self.log[0])
