"""Tests the order of repeated calls after a stopping router hands them back, and the delays of other retries."""

import asyncio
from typing import Any
from unittest import mock

from .router import CALL, ERROR, EVENT, GOODBYE, RESULT, Peer, RouterTest, soon

REFUSED = {"refused_by_router": True}


class RepeatTest(RouterTest):
    async def begin(self) -> tuple[Peer, list[int]]:
        """Opens 20 calls, and returns their session and their request ids."""
        old = await self.join()
        self.addCleanup(old.drop)
        self.assertIs(old.hello["roles"]["caller"]["features"]["x_ordered_repeats"], True)
        self.calls: list[asyncio.Task[Any]] = []
        for _ in range(20):
            self.call()
        return old, [(await old.expect(CALL))[1] for _ in self.calls]

    def call(self) -> None:
        self.calls.append(asyncio.create_task(self.service.call("com.p", len(self.calls), timeout=600)))

    async def answer_in_order(self, new: Peer, first: int) -> None:
        while new.inbox.empty():  # start a new call in each iteration of the event loop
            self.call()
            await asyncio.sleep(0)
        sent = [await new.expect(CALL) for _ in self.calls[first:]]
        for call in sent:
            new.send(RESULT, call[1], {})
        await soon(asyncio.gather(*self.calls[first:]))
        self.assertEqual([call[4][0] for call in sent], [*range(first, len(self.calls))])

    async def test_move_repeats_calls_in_order_before_new_ones(self) -> None:
        old, requests = await self.begin()
        old.send(EVENT, 1 << 53, 1, {"topic": "wamp.session.on_stop"})
        new = await self.welcome()
        old.send(RESULT, (await old.expect_call("wamp.session.prepare_move"))[1], {})
        move = await old.expect_call("wamp.session.move")
        self.call()
        for request in reversed(requests):
            old.send(ERROR, CALL, request, {}, "wamp.error.unavailable", [], REFUSED)
        self.calls[0].cancel()
        old.send(RESULT, move[1], {})
        await self.answer_in_order(new, 1)
        old.drop()

    async def test_goodbye_repeats_calls_in_order_before_new_ones(self) -> None:
        old, requests = await self.begin()
        for request in requests[10:]:
            old.send(ERROR, CALL, request, {"x_handed_back": True}, "wamp.error.unavailable", [], REFUSED)
        old.send(GOODBYE, {}, "wamp.close.drained")
        await self.answer_in_order(await self.welcome(), 0)

    async def test_pauses_stay_short_although_a_router_asks_for_longer_ones(self) -> None:
        peer = await self.join()
        await soon(self.service.ready())
        limits = [0.02, 0.04, 0.08, 0.16, 0.32, 0.5, 0.5]
        with mock.patch("wamp_service._calls.asyncio", wraps=asyncio, sleep=mock.AsyncMock()) as patched:
            call = asyncio.create_task(self.service.call("com.p", timeout=600))
            for _ in limits:
                request = (await peer.expect(CALL))[1]
                peer.send(ERROR, CALL, request, {"x_back_off": True}, "wamp.error.no_available_callee", [], REFUSED)
            peer.send(RESULT, (await peer.expect(CALL))[1], {})
            await soon(call)
        for pause, most in zip(patched.sleep.await_args_list, limits, strict=True):
            self.assertTrue(most / 2 <= pause.args[0] <= most, pause)

    async def test_move_does_not_start_the_time_for_repeats(self) -> None:
        old = await self.join()
        self.addCleanup(old.drop)
        with mock.patch("wamp_service._calls.time") as clock:
            clock.monotonic.return_value = 0
            call = asyncio.create_task(self.service.call("com.p", idempotent=True, timeout=None))
            request = (await old.expect(CALL))[1]
            old.send(EVENT, 1 << 53, 1, {"topic": "wamp.session.on_stop"})
            new = await self.welcome()
            old.send(RESULT, (await old.expect_call("wamp.session.prepare_move"))[1], {})
            move = await old.expect_call("wamp.session.move")
            old.send(ERROR, CALL, request, {"x_handed_back": True}, "wamp.error.unavailable", [], REFUSED)
            old.send(RESULT, move[1], {})
            request = (await new.expect(CALL))[1]
            clock.monotonic.return_value = 60
            new.send(ERROR, CALL, request, {}, "wamp.error.canceled")
            old.drop()
            repeat = asyncio.create_task(new.expect(CALL))
            await asyncio.wait([call, repeat], return_when=asyncio.FIRST_COMPLETED)
            self.assertFalse(call.done())
            new.send(RESULT, (await repeat)[1], {})
            await soon(call)
