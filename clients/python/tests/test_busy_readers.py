"""Tests stream readers that keep the CPU busy and seldom or never yield to the event loop."""

import asyncio
import itertools
import json
import unittest
from unittest import mock

from wamp_service._calls import Call
from wamp_service._json import JSON
from wamp_service._streams import END, Stream

from .router import RESULT

ROW = [RESULT, 1, {"progress": True}, ["x" * 1000]]
TEN_ROWS = 13_000  # the number of bytes that ten rows take in the backlog


class BusyReaderTest(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        asyncio.get_running_loop().set_debug(False)

    async def read(self, bursts: list[int], seconds_per_row: float) -> set[int]:
        """Delivers a burst of rows in each iteration of the event loop. Returns the row counts that these saw."""
        rows = 0
        counts = set()

        async def perform(call: Call) -> None:
            assert call.on_progress
            for burst in [*bursts, *[0] * 20]:
                counts.add(rows)
                for _ in range(burst):
                    call.on_progress(ROW, json.dumps(ROW).encode())
                await asyncio.sleep(0)

        stream = Stream(Call(JSON, "com.rows", [], {}, False, None, None), perform, TEN_ROWS)
        with mock.patch("time.monotonic", lambda: rows * seconds_per_row):
            while await stream.next() is not END:
                rows += 1
        self.assertEqual(rows, sum(bursts))
        return counts

    async def overflows(self, batch: int, pause: int, seconds_per_row: float) -> bool:
        """Reports whether a reader fails if it waits for `pause` turns of the event loop after each batch of rows."""
        rows = 0

        async def perform(call: Call) -> None:
            assert call.on_progress
            while True:
                for _ in range(2):
                    call.on_progress(ROW, json.dumps(ROW).encode())
                await asyncio.sleep(0)

        stream = Stream(Call(JSON, "com.rows", [], {}, False, None, None), perform, TEN_ROWS)
        with mock.patch("time.monotonic", lambda: rows * seconds_per_row), mock.patch.object(Call, "abort") as abort:
            while rows < 100:
                await stream.next()
                rows += 1
                for _ in range(0 if rows % batch else pause):
                    await asyncio.sleep(0)
            await stream.close()
        return bool(abort.called)

    async def test_yielding_does_not_fail_a_reader_that_pauses_between_batches(self) -> None:
        for batch, pause in itertools.product(range(10, 14), range(5)):
            with self.subTest(batch=batch, pause=pause):
                self.assertFalse(await self.overflows(batch, pause, 0), "without yielding")
                self.assertFalse(await self.overflows(batch, pause, 0.03))

    async def test_reader_that_has_yielded_still_has_a_limit(self) -> None:
        self.assertTrue(await self.overflows(90, 7, 0.03))

    async def test_slow_reader_yields_below_half_of_the_backlog(self) -> None:
        self.assertEqual(await self.read([9], 0.03), {0, 4, 5, 6, 7, 8, 9})

    async def test_quick_reader_does_not_yield(self) -> None:
        self.assertEqual(await self.read([9], 0.001), {0, 9})

    async def test_rows_that_arrive_while_the_reader_yields_are_kept(self) -> None:
        self.assertIn(18 - 5, await self.read([9, 9, 9], 0.03))
