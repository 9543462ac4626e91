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
        self.timeline.on_loss = lambda _: self.steps.append("loss")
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

    def reports(self) -> list[tuple[str, bool]]:
        """Returns each step that the keeper has reported, and whether it has failed."""
        payloads = [call.args for call in self.session.codec.payload.call_args_list]
        return [(args[0], kwargs["failed"]) for args, kwargs in payloads if "failed" in kwargs]

    def receive_event(self) -> Period:
        self.timeline.latest.open += 1
        return self.timeline.latest

    async def finish_event(self, period: Period) -> None:
        self.timeline.begin_event(period)
        self.timeline.note_read()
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
        await self.notify("finish", 2)
        await self.finish_event(event)
        self.assertEqual(self.reports()[-1], ("finish", False))
        await self.notify("save", 2)
        self.assertEqual(self.steps, ["load", "event, active True", "save"])

    async def test_only_the_router_limits_the_time_for_the_events_of_an_earlier_term(self) -> None:
        await self.notify("load", 1)
        event = self.receive_event()
        with mock.patch("wamp_service._timeline._MAX_STALL", 0):
            await self.notify("load", 2)
            self.timeline.hurry()
            await self.notify("finish", 2)
        self.assertEqual(self.reports(), [("load", False), ("load", False)])
        await self.finish_event(event)
        self.assertEqual(self.steps, ["load", "event, active True"])

    async def test_events_that_miss_the_save_are_a_loss(self) -> None:
        await self.notify("load", 1)
        self.receive_event()
        await self.notify("finish", 1)
        with self.assertLogs("wamp_service", "ERROR"):
            await self.notify("save", 1)
        self.assertEqual(self.steps, ["load", "loss", "save"])

    async def test_events_that_have_waited_for_a_load_in_vain_are_reported(self) -> None:
        self.receive_event()
        with self.assertLogs("wamp_service", "ERROR"):
            await self.notify("finish", 1)
        self.assertEqual((self.steps, self.reports()), (["loss"], [("finish", True)]))

    async def test_events_of_the_standby_that_outlast_the_wait_of_the_load_are_reported(self) -> None:
        with self.assertLogs("wamp_service", "ERROR"):
            await self.elect_busy_standby(1)
            while not self.timeline.active:
                await settle()
        self.assertEqual(self.reports(), [("finish", True), ("load", False)])

    async def test_a_change_waits_while_earlier_events_end_and_the_rest_is_a_loss_if_they_stall(self) -> None:
        self.timeline.note_read()
        self.timeline.change(True)
        first, second = self.receive_event(), self.receive_event()
        self.timeline.change(False)
        with mock.patch("wamp_service._timeline._MAX_STALL", 0), self.assertLogs("wamp_service", "ERROR"):
            await self.finish_event(first)  # starts the timer anew
            await self.finish_event(second)
        self.assertEqual(self.steps, ["event, active True", "loss", "event, active False"])

    async def test_late_events_are_no_loss_unless_active_is_read_meanwhile(self) -> None:
        self.timeline.note_read()
        self.timeline.change(True)
        event = self.receive_event()
        self.timeline.stop_waiting()
        self.timeline.interrupt()
        with self.assertLogs("wamp_service", "ERROR"):
            self.timeline.begin_event(event)
        self.timeline.finish_event(event)
        self.timeline.note_read()
        self.assertEqual(self.steps, [])

    async def test_a_planned_load_follows_the_events_of_the_standby(self) -> None:
        await self.finish_event(await self.elect_busy_standby(600_000))
        self.assertEqual(self.steps, ["event, active False", "load"])

    async def test_a_load_after_a_crash_waits_for_no_event(self) -> None:
        await self.elect_busy_standby(0)
        self.assertEqual(self.steps, ["load"])

    async def test_a_load_does_not_wait_for_a_handler_that_awaits_it(self) -> None:
        await self.elect_busy_standby(600_000)
        with self.timeline.awaiting_activation():
            await settle()
        self.assertEqual((self.steps, self.reports()), (["load"], [("load", False)]))
