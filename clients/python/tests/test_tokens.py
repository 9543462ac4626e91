"""Tests logging in and renewing tokens with token functions."""

import asyncio
import sys
import threading
import unittest
from typing import Any
from unittest import mock

from wamp_service import Service, _tokens

from .router import HELLO, WELCOME, RouterTest, soon

CHALLENGE = 4
AUTHENTICATE = 5


class TokenFunctionTest(RouterTest):
    async def start(self, **functions: Any) -> None:
        self.service = Service(self.address, redial_after=60, **functions)
        await self.service.start()

    async def challenge(self) -> None:
        self.peer = await soon(self.factory.peers.get())
        self.assertEqual((await self.peer.expect(HELLO))[2]["authmethods"], ["ticket"])
        self.peer.send(CHALLENGE, "ticket", {})

    async def presented(self) -> tuple[str, str]:
        """Returns the tokens of the next log-in and of its first renewal."""
        await self.challenge()
        first = (await self.peer.expect(AUTHENTICATE))[1]
        with mock.patch.object(_tokens, "asyncio", mock.Mock(sleep=lambda _: asyncio.sleep(0))):
            self.peer.send(WELCOME, 1, {"roles": {"dealer": {}}, "x_token_expires_in": 10_000_000})
            return first, (await self.peer.expect_call("wamp.session.renew_token"))[4][0]

    async def test_one_function_serves_log_in_and_renewal(self) -> None:
        await self.start(token=mock.Mock(side_effect=["first", "first", "second"]))
        self.assertEqual(await self.presented(), ("first", "second"))

    async def test_a_renewal_bypasses_the_cache_and_survives_a_failure(self) -> None:
        await self.start(token=lambda: "cached", fresh_token=mock.AsyncMock(side_effect=[KeyError("down"), "fresh"]))
        self.assertEqual(await self.presented(), ("cached", "fresh"))
        self.assertIn("cannot renew the token: 'down'", self.log)

    @unittest.skipIf(sys.version_info < (3, 11), "tasks do not count their cancellations")
    async def test_a_renewal_survives_a_function_that_awaits_a_canceled_task(self) -> None:
        await self.start(token=mock.AsyncMock(side_effect=["first", asyncio.CancelledError, "second"]))
        self.assertEqual(await self.presented(), ("first", "second"))

    async def test_a_log_in_without_a_token_is_logged_and_repeated(self) -> None:
        await self.start(token=mock.Mock(side_effect=[OSError("down"), None, "first", "second"]))
        await self.challenge()
        await self.challenge()
        self.assertEqual(await self.presented(), ("first", "second"))
        self.assertIn("cannot get a token: down", "".join(self.log))
        self.assertIn("a value of type NoneType", "".join(self.log))

    async def test_a_function_that_hangs_blocks_neither_the_loop_nor_stop(self) -> None:
        released = threading.Event()
        self.addCleanup(released.set)
        token = mock.Mock(side_effect=released.wait)
        await self.start(token=token)
        await self.challenge()
        await self.until(lambda: token.called)
        await soon(self.service.stop())
        self.assertEqual(self.service.state, "stopped")

    async def test_bad_arguments_are_named(self) -> None:
        cases: dict[str, dict[str, Any]] = {
            "^token must be a function": {"token": "text"},
            "fresh_token must be a function": {"token": str, "fresh_token": "text"},
            "fresh_token needs token": {"fresh_token": str},
            "cannot be combined": {"token": str, "authmethod": "wampcra"},
        }
        for message, arguments in cases.items():
            with self.assertRaisesRegex(ValueError, message):
                Service(self.address, **arguments)
