"""Tests that a plain call of a streaming procedure returns a list of its items, if the list fits into a message."""

import importlib.util
import itertools
import unittest
from collections.abc import AsyncIterator, Iterable, Iterator
from datetime import date
from typing import Any

from .router import ERROR, INVOCATION, YIELD, RouterTest

LIMIT = 1000
TOO_LARGE = "wamp.error.payload_size_exceeded"


class CollectedStreamsTest(RouterTest):
    async def serve(self, handler: Any) -> None:
        self.service.procedure("com.p")(handler)
        await self.join(x_max_message_size=LIMIT)
        await self.peer.accept_registration()

    async def test_generator_is_closed_once_the_limit_is_passed(self) -> None:
        closed_after = []

        def items(item: Any) -> Iterator[Any]:
            count = 0
            try:
                while count < 2 * LIMIT:
                    count += 1
                    yield item
            finally:
                closed_after.append(count)

        async def async_items(item: Any) -> AsyncIterator[Any]:
            source: Any = items(item)
            try:
                for each in source:
                    yield each
            finally:
                source.close()

        await self.serve(lambda is_async, item: async_items(item) if is_async else items(item))
        sizes: list[tuple[Any, int]] = [
            (0, 2),
            ("x" * 97, 100),
            ("語" * 99, 300),
            ({"a": None}, 11),
            ("x" * 2000, 2003),
        ]
        for request, (is_async, (item, size)) in enumerate(itertools.product([False, True], sizes), 1):
            self.peer.send(INVOCATION, request, 1, {}, [is_async, item])
            self.assertEqual((await self.peer.expect(ERROR))[4], TOO_LARGE)
            self.assertEqual(closed_after.pop(), LIMIT // size + 1, (is_async, item))

    async def test_list_that_just_fits_is_sent(self) -> None:
        def items(size: int) -> Iterator[str]:
            yield "a"
            yield "x" * size

        await self.serve(items)
        most = LIMIT - len('[70,1,{},[["a",""]]]')
        self.peer.send(INVOCATION, 1, 1, {}, [most])
        self.assertEqual((await self.peer.expect(YIELD))[3], [["a", "x" * most]])
        self.peer.send(INVOCATION, 2, 1, {}, [most + 1])
        self.assertEqual((await self.peer.expect(ERROR))[4], TOO_LARGE)

    async def test_item_is_sent_as_it_was_when_yielded(self) -> None:
        def totals() -> Iterator[dict[str, int]]:
            state = {"total": 0}
            for number in 1, 2, 3:
                state["total"] += number
                yield state

        await self.serve(totals)
        self.peer.send(INVOCATION, 1, 1, {})
        self.assertEqual((await self.peer.expect(YIELD))[3], [[{"total": 1}, {"total": 3}, {"total": 6}]])

    @unittest.skipUnless(importlib.util.find_spec("pydantic"), "needs pydantic")
    async def test_model_with_an_iterable_keeps_its_items(self) -> None:
        import pydantic

        class Page(pydantic.BaseModel):
            rows: Iterable[int]

        def pages() -> Iterator[object]:
            yield {date(2026, 1, 2): Page(rows=[1, 2])}
            for _ in range(50):  # these items nearly fill a message
                yield Page(rows=[1, 2])

        await self.serve(pages)
        self.peer.send(INVOCATION, 1, 1, {})
        page = {"rows": [1, 2]}
        self.assertEqual((await self.peer.expect(YIELD))[3], [[{"2026-01-02": page}, *[page] * 50]])
