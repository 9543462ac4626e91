"""Tests what becomes of the events that a full queue has left to the history."""

import asyncio
from typing import Any
from unittest import mock

from wamp_service import Service, _topics

from .router import CALL, EVENT, RESULT, SUBSCRIBE, SUBSCRIBED, UNSUBSCRIBE, UNSUBSCRIBED, RouterTest, soon


class LeftToHistoryTest(RouterTest):
    async def subscribe(self, **options: Any) -> None:
        self.service = Service(self.address, redial_after=60, max_backlog=3000)
        self.proceed = asyncio.Event()
        self.addCleanup(self.proceed.set)

        async def handler(_: str) -> None:
            await self.proceed.wait()

        self.service.subscribe("com.t", **options)(handler)
        await self.join()
        await self.accept()

    async def accept(self, *notices: dict[str, object]) -> None:
        self.peer.send(SUBSCRIBED, (await self.peer.expect(SUBSCRIBE))[1], 5)
        for details in notices:
            self.peer.send(EVENT, 5, 1, details)
        await self.round_trip()

    async def round_trip(self) -> None:
        call = asyncio.create_task(self.service.call("com.p", timeout=None))
        self.peer.send(RESULT, (await self.peer.expect(CALL))[1], {})
        await soon(call)

    def flood(self) -> None:
        for number in range(1, 11):
            self.peer.send(EVENT, 5, number, {"_position": str(number)}, ["x" * 1000])

    async def pause(self, **options: Any) -> None:
        await self.subscribe(**options)
        self.flood()
        self.peer.send(UNSUBSCRIBED, (await self.peer.expect(UNSUBSCRIBE))[1])

    async def stop(self) -> None:
        """Stops the service, and lets the handler proceed only when no SUBSCRIBE can follow."""
        stopping = asyncio.create_task(self.service.stop())
        await self.until(lambda: self.service.stopping)
        self.server.close()
        self.peer.drop()
        self.proceed.set()
        await soon(stopping)

    async def expect_loss(self) -> None:
        with self.assertRaisesRegex(RuntimeError, "events of com.t were dropped"):
            await self.stop()
        self.assertIn("events of com.t are lost because their handler is too slow", self.log)

    async def test_full_queue_does_not_hold_up_the_other_handler_of_its_topic(self) -> None:
        await self.subscribe()
        got: list[str] = []

        async def quick(text: str) -> None:
            got.append(text)

        self.service.subscribe("com.t")(quick)
        for number in range(1, 11):
            self.peer.send(EVENT, 5, number, {"_position": str(number)}, ["x" * 1000])
            await self.until(lambda number=number: len(got) == number)  # type: ignore[misc]
        with self.assertRaisesRegex(RuntimeError, "events of com.t were dropped"):
            await self.stop()

    async def test_stop_before_catching_up_is_a_loss(self) -> None:
        await self.pause()
        await self.expect_loss()

    async def test_stop_before_catching_up_calls_on_gap(self) -> None:
        gaps: list[None] = []
        await self.pause(on_gap=lambda: gaps.append(None))
        await self.stop()
        self.assertEqual(len(gaps), 1)

    async def test_program_that_saves_its_position_loses_nothing_at_a_stop(self) -> None:
        await self.pause(resume="0")
        await self.stop()

    async def test_queue_that_fills_up_during_the_stop_is_a_loss(self) -> None:
        await self.subscribe()
        self.peer.drop()
        await self.welcome()
        request = (await self.peer.expect(SUBSCRIBE))[1]
        stopping = asyncio.create_task(self.service.stop())
        await self.until(lambda: self.service._wamp_service.run.subscriptions._closed)
        self.peer.send(SUBSCRIBED, request, 5)
        self.flood()
        await self.peer.expect(UNSUBSCRIBE)
        with self.assertRaisesRegex(RuntimeError, "events of com.t were dropped"):
            await self.stop()
        await asyncio.gather(stopping, return_exceptions=True)

    async def test_history_that_is_too_short_is_a_loss(self) -> None:
        await self.pause()
        self.proceed.set()
        await self.accept({"_notice": "gap", "_lost": True, "_position": "9"})
        await self.expect_loss()

    async def test_handler_that_has_caught_up_has_lost_nothing(self) -> None:
        await self.pause()
        self.proceed.set()
        await self.accept({"_notice": "start", "_position": "10"})
        self.peer.drop()
        await self.welcome()
        await self.accept({"_notice": "gap", "_lost": True, "_position": "99"})  # the outage has caused this one
        await self.stop()

    async def test_gap_long_after_a_pause_is_not_attributed_to_the_handler(self) -> None:
        await self.pause()
        self.proceed.set()
        with mock.patch.object(_topics, "_SLOWNESS_WINDOW", 0.0):
            await self.accept({"_notice": "start", "_position": "10"})
        self.peer.send(EVENT, 5, 11, {"_notice": "gap", "_lost": True, "_position": "99"})
        await self.round_trip()
        await self.stop()
