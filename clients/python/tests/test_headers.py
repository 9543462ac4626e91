"""Tests custom headers in the WebSocket handshake."""

import asyncio
from typing import Any
from unittest import mock

from wamp_service import Service
from wamp_service._transport import Protocol

from .router import RouterTest, soon


class HeadersTest(RouterTest):
    async def test_headers_reach_the_router_and_no_log(self) -> None:
        headers = {"Cookie": "sesame", "user-agent": "till/1", "X-Name": "Zoë €"}
        self.service = Service(self.address, headers=headers, redial_after=60)
        headers.clear()
        with mock.patch.object(Protocol, "log") as autobahn_log:
            peer = await self.join()
            await soon(self.service.ready())
        self.assertEqual((peer.http_headers["cookie"], peer.http_headers["user-agent"]), ("sesame", "till/1"))
        self.assertIn("X-Name: Zoë €\r\n".encode(), peer.http_request_data)
        self.assertIn("Sec-WebSocket-Key", str(autobahn_log.mock_calls))
        self.assertNotIn("sesame", str([autobahn_log.mock_calls, self.log]))

    async def test_function_is_asked_for_each_attempt(self) -> None:
        for kind in mock.Mock, mock.AsyncMock:
            results = [OSError("no issuer"), {"Cookie": "sesame\n"}, {"Cookie": "a"}, {"Cookie": "b"}]
            self.log.clear()
            async with Service(self.address, headers=kind(side_effect=results), redial_after=60):
                for want in "ab":
                    peer = await self.welcome()
                    peer.drop()
                    self.assertEqual(peer.http_headers["cookie"], want)
            self.assertEqual(self.log[0], f"not connected: {self.address}: cannot get the headers: no issuer")
            self.assertIn("'Cookie' has a line break", self.log[1])
            self.assertNotIn("sesame", str(self.log))

    async def test_function_that_hangs_or_is_canceled_fails_only_its_attempt(self) -> None:
        pending = [asyncio.get_running_loop().create_future() for _ in range(2)]
        pending[0].cancel()

        async def headers() -> Any:
            return await pending.pop() if pending else None

        self.service = Service(self.address, headers=headers, redial_after=0.001)
        with mock.patch("wamp_service._connection._JOIN_TIMEOUT", 0.05):
            await self.service.start()
            await self.until(lambda: "NoneType is not a mapping" in str(self.log))
        self.assertIn("cannot get the headers: no result within 0.05 s", self.log[0])
        self.assertIn("cancel", self.log[1].lower())

    def test_bad_header_is_named_without_its_value(self) -> None:
        reserved = ["Host", "upgrade", "CONNECTION", "Content-Length", "Transfer-Encoding", "Sec-WebSocket-Key"]
        bad: list[tuple[Any, str]] = [
            *(({name: "sesame"}, name) for name in reserved),
            *(({"Cookie": f"sesame{chr(code)}"}, "Cookie") for code in (*range(32), 0x7F, 0x85, 0xDC80)),
            *(({f"Cookie{mark}sesame": ""}, "Cookie") for mark in ": \né"),
            ({"Cookie": b"sesame"}, "Cookie"),
            ({"": "sesame"}, "empty"),
            ("Cookie: sesame", "not a mapping"),
        ]
        for headers, want in bad:
            with self.assertRaisesRegex(ValueError, f"^headers: .*{want}") as caught:
                Service(self.address, headers=headers)
            self.assertNotIn("sesame", str(caught.exception))
