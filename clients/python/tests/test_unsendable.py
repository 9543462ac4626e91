"""Tests that a value that cannot arrive unchanged fails its request, with its place in the error."""

import dataclasses
import importlib.util
import math
import re
import unittest
from collections.abc import Iterable, Iterator
from typing import Any

from wamp_service import CallError, Service
from wamp_service.testing import TestClient


@dataclasses.dataclass
class Limit:
    value: Any


class UnsendableTest(unittest.IsolatedAsyncioTestCase):
    async def check(self, value: Any, fault: str) -> None:
        """Sends value() in each way. fault is the error's text behind the root of the place."""

        def items() -> Iterator[Any]:
            yield value()

        service = Service()
        service.procedure("com.result")(value)
        service.procedure("com.items")(items)
        fault = re.escape(fault)
        async with TestClient(service) as client:
            with self.assertRaisesRegex(TypeError, rf"^the arguments cannot be sent: args\[1\]{fault}"):
                await client.call("com.result", 0, value())
            with self.assertRaisesRegex(TypeError, rf": kwargs\.limit{fault}"):
                await client.deliver("com.t", limit=value())
            for request in client.call("com.result"), client.call("com.items"), anext(client.stream("com.items")):
                with self.assertRaisesRegex(CallError, rf"^wamp.error.invalid_payload: .*: result{fault}"):
                    await request

    async def test_error_names_the_place(self) -> None:
        cycle: list[Any] = []
        cycle.append(cycle)
        with self.assertLogs("wamp_service", "ERROR"):
            await self.check(lambda: math.nan, ": NaN is not a finite number")
            await self.check(lambda: {"a b": [0, Limit(-math.inf)]}, '["a b"][1].value: -Infinity is not a finite')
            await self.check(lambda: {1: {"tags": set()}}, '["1"].tags: a value of type set cannot be sent')
            await self.check(lambda: [{(1, 2): 0}], "[0]: a key of type tuple cannot be sent")
            await self.check(lambda: cycle, "[0]: the value contains itself")

    @unittest.skipUnless(importlib.util.find_spec("pydantic"), "needs pydantic")
    async def test_number_in_a_model_does_not_become_null(self) -> None:
        import pydantic

        class Float64(float):  # as in NumPy
            pass

        cases: list[tuple[Any, Any, str]] = [
            (float, math.inf, ""),
            (Any, math.inf, ""),
            (Any, Float64(math.inf), ""),
            (dict[str, Any], {"a": [math.inf]}, ".a[0]"),
            (Iterable[Any], [math.inf], "[0]"),
        ]
        for annotation, value, place in cases:
            kind = pydantic.create_model("Reading", data=(annotation, ...))
            with self.subTest(annotation), self.assertLogs("wamp_service", "ERROR"):
                await self.check(lambda kind=kind, value=value: kind(data=value), f".data{place}: Infinity is not")
