"""Service.while_active in the test client, and the place of a change of active among the events."""

import asyncio
import unittest
from collections.abc import AsyncIterator

from wamp_service import Service
from wamp_service.testing import TestClient


class WhileActiveTest(unittest.IsolatedAsyncioTestCase):
    def setUp(self) -> None:
        self.steps: list[str] = []
        self.failure: Exception | None = None
        self.service = service = Service()

        @service.while_active
        async def state() -> AsyncIterator[None]:
            self.steps.append(f"load {service.term}")
            if self.failure:
                raise self.failure
            try:
                yield
                self.steps.append(f"save {service.term}")
            finally:
                self.steps.append("finally")

        @service.procedure("com.billing.charge")
        async def charge() -> None:
            self.steps.append("call")

    async def test_calls_run_between_load_and_save(self) -> None:
        async with TestClient(self.service) as client:
            await client.call("com.billing.charge")
            client.term = 2
        self.assertEqual(self.steps, ["load 1", "call", "save 2", "finally"])

    async def test_a_lost_place_runs_only_finally(self) -> None:
        async with TestClient(self.service) as client:
            await client.lose_place()
            self.assertFalse(self.service.active)
        self.assertEqual(self.steps, ["load 1", "finally"])

    async def test_take_over_raises_the_error_of_the_load(self) -> None:
        async with TestClient(self.service) as client:
            await client.hand_over()
            self.failure = OSError("database is down")
            with self.assertRaisesRegex(OSError, "database is down"):
                await client.take_over()
            self.assertFalse(self.service.active)

    async def test_a_change_of_active_waits_for_earlier_events(self) -> None:
        seen: list[bool] = []
        began = asyncio.Event()
        go_on = asyncio.Event()

        @self.service.subscribe("com.orders")
        async def on_order() -> None:
            began.set()
            await go_on.wait()
            seen.append(self.service.active)

        async with TestClient(self.service) as client:
            delivery = asyncio.create_task(client.deliver("com.orders"))
            await began.wait()
            client.active = False
            await client.call("com.billing.charge")
            go_on.set()
            await delivery
            await client.deliver("com.orders")
        self.assertEqual(seen, [True, False])
