"""The order of the calls that a stopping router hands back, and the pauses between other attempts."""

import asyncio
from typing import Any
from unittest import mock

from .router import CALL, ERROR, EVENT, GOODBYE, RESULT, Peer, RouterTest, soon

REFUSED = {"refused_by_router": True}
BACK_OFF = {"x_back_off": True}


async def decline(peer: Peer, details: dict[str, bool]) -> None:
    peer.send(ERROR, CALL, (await peer.expect(CALL))[1], details, "wamp.error.no_available_callee", [], REFUSED)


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
        while new.inbox.empty():  # one new call in each step of the loop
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

    async def test_pauses_grow_to_a_second_while_all_callees_decline(self) -> None:
        peer = await self.join()
        await soon(self.service.ready())
        with mock.patch("wamp_service._calls.asyncio", wraps=asyncio, sleep=mock.AsyncMock()) as patched:
            call = asyncio.create_task(self.service.call("com.p", timeout=600))
            for _ in range(5):
                await decline(peer, BACK_OFF)
            peer.send(RESULT, (await peer.expect(CALL))[1], {})
            await soon(call)
        for pause, most in zip(patched.sleep.await_args_list, [0.1, 0.4, 1, 1, 1], strict=True):
            self.assertTrue(0.8 * most <= pause.args[0] <= most, pause)

    async def test_pauses_stay_short_unless_the_router_asks_for_longer_ones(self) -> None:
        peer = await self.join()
        await soon(self.service.ready())
        with mock.patch("wamp_service._calls.asyncio", wraps=asyncio, sleep=mock.AsyncMock()) as patched:
            call = asyncio.create_task(self.service.call("com.p", timeout=600))
            await decline(peer, {})
            peer.send(RESULT, (await peer.expect(CALL))[1], {})
            await soon(call)
        self.assertLessEqual(patched.sleep.await_args.args[0], 0.02)

    async def test_pauses_leave_a_declined_call_time_to_run(self) -> None:
        peer = await self.join()
        await soon(self.service.ready())
        with (
            mock.patch("wamp_service._calls.asyncio", wraps=asyncio, sleep=mock.AsyncMock()) as patched,
            mock.patch("wamp_service._calls.time") as clock,
        ):
            clock.monotonic.return_value = 0
            patched.get_running_loop.return_value = mock.Mock()  # no timer ends an attempt
            call = asyncio.create_task(self.service.call("com.p", timeout=2))
            for _ in range(3):
                await decline(peer, BACK_OFF)
            peer.send(RESULT, (await peer.expect(CALL))[1], {})
            await soon(call)
        self.assertLessEqual(patched.sleep.await_args.args[0], 0.2)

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
