"""The order of events, loads and saves, for notices that a router can send."""

import asyncio
import unittest
from collections.abc import AsyncIterator
from contextvars import ContextVar
from unittest import mock

from wamp_service._keeper import Keeper
from wamp_service._tasks import cancel
from wamp_service._timeline import Period, Timeline


async def settle() -> None:
    for _ in range(50):
        await asyncio.sleep(0)


class KeeperTest(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        self.steps: list[str] = []
        self.timeline = Timeline()
        self.session = mock.MagicMock(abilities={"x_keeps_state": True})
        self.keeper = Keeper(self.state, [], self.timeline, ContextVar("current"), None)
        self.keeper.begin_session(self.session)
        self.addAsyncCleanup(cancel, asyncio.create_task(self.keeper.run()))

    async def state(self) -> AsyncIterator[None]:
        self.steps.append("load")
        yield
        self.steps.append("save")

    async def notify(self, step: str, term: int = 0, within: int = 0) -> None:
        notice = {"step": step, "term": term, "since": min(term, 1), "within": within, "message": ""}
        self.session.on_state_notice(notice)
        await settle()

    def receive_event(self) -> Period:
        self.timeline.latest.open += 1
        return self.timeline.latest

    async def finish_event(self, period: Period) -> None:
        self.steps.append(f"event, active {self.timeline.active}")
        self.timeline.finish_event(period)
        await settle()

    async def elect_busy_standby(self, within: int) -> Period:
        await self.notify("standby")
        event = self.receive_event()
        await self.notify("wait")
        await self.notify("load", 1, within)
        return event

    async def test_events_of_a_lost_session_precede_the_save(self) -> None:
        await self.notify("load", 1)
        event = self.receive_event()
        self.keeper.end_session()
        self.keeper.begin_session(self.session)
        await self.notify("save", 2, 600_000)
        await self.finish_event(event)
        self.assertEqual(self.steps, ["load", "event, active True", "save"])

    async def test_a_planned_load_follows_the_events_of_the_standby(self) -> None:
        await self.finish_event(await self.elect_busy_standby(600_000))
        self.assertEqual(self.steps, ["event, active False", "load"])

    async def test_a_load_after_a_crash_waits_for_no_event(self) -> None:
        await self.elect_busy_standby(0)
        self.assertEqual(self.steps, ["load"])

    async def test_a_load_does_not_wait_for_a_handler_that_awaits_it(self) -> None:
        self.timeline.waiting_handlers += 1
        await self.elect_busy_standby(600_000)
        self.assertEqual(self.steps, ["load"])
