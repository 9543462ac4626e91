"""Tests connections through a forward proxy. test/contract covers real routers and TLS."""

import asyncio
import base64
import contextlib
import os
import traceback
from unittest import mock

from wamp_service import Service

from .router import RouterTest, soon


async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.closing(writer), contextlib.suppress(OSError):
        while data := await reader.read(4096):
            writer.write(data)


class ProxyTest(RouterTest):
    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        self.clients: asyncio.Queue[tuple[asyncio.StreamReader, asyncio.StreamWriter]] = asyncio.Queue()

        def accept(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            self.addCleanup(writer.close)
            self.clients.put_nowait((reader, writer))

        self.listener = await asyncio.start_server(accept, "127.0.0.1", 0)
        self.addCleanup(self.listener.close)
        self.proxy = f"127.0.0.1:{self.listener.sockets[0].getsockname()[1]}"

    async def test_session_runs_in_a_tunnel(self) -> None:
        with mock.patch.dict(os.environ, WAMP_PROXY=f"http://ann:ses%40me@{self.proxy}/"):
            self.service = Service("ws://router.invalid/ws", headers={"Cookie": "private"}, redial_after=60)
        await self.service.start()
        reader, writer = await soon(self.clients.get())
        head = await soon(reader.readuntil(b"\r\n\r\n"))
        self.assertEqual(head.splitlines()[0], b"CONNECT router.invalid:80 HTTP/1.1")
        self.assertIn(b"Proxy-Authorization: Basic " + base64.b64encode(b"ann:ses@me"), head.splitlines())
        writer.write(b"HTTP/1.0 200 Connection established\r\nVia: test\r\n\r\n")
        from_router, to_router = await asyncio.open_connection(*self.server.sockets[0].getsockname())
        tunnel = asyncio.gather(copy(reader, to_router), copy(from_router, writer))
        peer = await self.welcome()
        await soon(self.service.ready())
        self.assertNotIn("proxy-authorization", peer.http_headers)
        self.assertNotIn(b"private", head)
        self.assertEqual(peer.http_headers["cookie"], "private")
        peer.drop()
        await soon(tunnel)

    async def test_failures_name_the_proxy(self) -> None:
        self.service = Service("ws://[::1]:81", proxy=f"http://ann:sesame@{self.proxy}", redial_after=60)
        await self.service.start()
        for answer, want in [
            (b"HTTP/1.1 407 Log in\r\n\r\nbody", "answered 407 Log in"),
            (b"", "failed: it closed the connection"),
            (b"SSH-2.0\n\n", "failed: its answer is not HTTP"),
            (b"x" * 70000, "failed: its answer is too long"),
        ]:
            self.log.clear()
            reader, writer = await soon(self.clients.get())
            self.assertIn(b"CONNECT [::1]:81 ", await soon(reader.readuntil(b"\r\n\r\n")))
            writer.write(answer)
            writer.close()
            await self.until(lambda: self.log)
            self.assertEqual(self.log, [f"not connected: ws://[::1]:81: the proxy {self.proxy} {want}"])

    async def test_silent_proxy_is_named(self) -> None:
        self.service = Service(self.address, proxy=f"http://{self.proxy}", redial_after=0.01)
        await self.service.start()
        await self.until(lambda: self.log)
        self.assertEqual(self.log, [f"not connected: no answer from {self.address} through the proxy {self.proxy}"])

    async def test_empty_option_connects_directly_despite_the_environment(self) -> None:
        with mock.patch.dict(os.environ, WAMP_PROXY=f"http://{self.proxy}", HTTP_PROXY=f"http://{self.proxy}"):
            self.service = Service(self.address, proxy="", redial_after=60)
            await self.join()
        self.assertTrue(self.clients.empty())

    def test_bad_url_is_refused_without_its_password(self) -> None:
        for url in "a:sesame@host", "socks5://a:sesame@host", "http://a:sesame/@host", "http://a:1#sesame@host":
            with self.subTest(url):
                with self.assertRaisesRegex(ValueError, "proxy is not a URL") as caught:
                    Service(proxy=url)
                self.assertNotIn("sesame", "".join(traceback.format_exception(caught.exception)))
