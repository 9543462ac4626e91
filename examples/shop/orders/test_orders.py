"""Tests the handlers and the job without a router. Run it in this folder: LEDGER=:memory: python -m unittest"""

import asyncio
import importlib.util
import json
import unittest
from pathlib import Path
from unittest import mock

import orders
from ledger import FencedError, Ledger
from wamp_service import CallError
from wamp_service.testing import TestClient


class OrdersTest(unittest.IsolatedAsyncioTestCase):
    def setUp(self) -> None:
        orders.ledger = Ledger(":memory:")

    @unittest.skipUnless(importlib.util.find_spec("pydantic"), "pydantic is not installed")
    def test_description_is_up_to_date(self) -> None:
        """After a change of the handlers, run: python orders.py --describe > openapi.json"""
        written = json.loads(Path(__file__).with_name("openapi.json").read_text())
        self.assertEqual(orders.service.describe(title="orders"), written)

    async def test_order_gets_its_price_from_stock_and_is_announced(self) -> None:
        async with TestClient(orders.service) as client:
            client.stand_in("com.shop.stock.reserve", lambda order_id: 250)
            self.assertEqual(await client.call("com.shop.orders.place", "o1", "lamp"), 250)
            self.assertEqual(client.published[0].args, ["o1", "lamp"])
            with self.assertRaisesRegex(CallError, "order_exists"):
                await client.call("com.shop.orders.place", "o1", "lamp")

    async def test_replaced_instance_cannot_write(self) -> None:
        async with TestClient(orders.service, term=2) as client:
            client.stand_in("com.shop.stock.reserve", lambda order_id: 250)
            await client.call("com.shop.orders.place", "o1", "lamp")
            client.term = 1
            with self.assertLogs("wamp_service"), self.assertRaisesRegex(CallError, "term 1 has ended"):
                await client.call("com.shop.orders.place", "o2", "lamp")

    async def test_job_that_fails_leaves_no_work_running(self) -> None:
        async with TestClient(orders.service) as client, client.lease():
            with mock.patch.object(orders.ledger, "confirm", side_effect=OSError), self.assertRaises(OSError):
                await client.deliver("com.shop.news.placed", "o1")
            running = [repr(task.get_coro()) for task in asyncio.all_tasks()]
            self.assertEqual([name for name in running if "object ship " in name], [])

    async def test_each_order_gets_one_mail_although_the_lease_is_lost(self) -> None:
        async with TestClient(orders.service) as client:
            client.stand_in("com.shop.stock.reserve", lambda order_id: 250)
            for order_id in "o1", "o2":
                async with client.lease():
                    await client.lose_lease()
                await client.call("com.shop.orders.place", order_id, "lamp")  # no job runs
                client.term += 1
            async with client.lease():
                await client.call("com.shop.orders.place", "o3", "lamp")
            self.assertEqual(orders.ledger.mails(), ["o1", "o2", "o3"])

    async def test_invalid_event_is_skipped_and_a_failed_one_is_repeated(self) -> None:
        async with TestClient(orders.service) as client:
            async with client.lease():
                await client.deliver("com.shop.news.placed")
                await client.deliver("com.shop.news.placed", {"id": 1})
                await client.deliver("com.shop.news.placed", "\ud83d")  # half an emoji, which SQLite refuses
                await client.deliver("com.shop.news.placed", "o1")
                with mock.patch.object(orders.ledger, "confirm", side_effect=OSError), self.assertRaises(OSError):
                    await client.deliver("com.shop.news.placed", "o2")
            async with client.lease():
                await client.deliver("com.shop.news.placed", "o3")
            self.assertEqual(orders.ledger.mails(), ["o1", "o2", "o3"])

    def test_replaced_instance_cannot_advance_a_position_that_was_read(self) -> None:
        orders.ledger.position(term=2)
        with self.assertRaises(FencedError):
            orders.ledger.confirm(1, "o1", "later")
