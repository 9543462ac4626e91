"""Tests that a value that cannot arrive unchanged fails its request, with its place in the error."""

import dataclasses
import datetime
import decimal
import enum
import importlib.util
import math
import re
import unittest
from collections.abc import Iterable, Iterator
from typing import Any, Literal

from wamp_service import ApplicationError, CallError, Service
from wamp_service.testing import TestClient


@dataclasses.dataclass
class Limit:
    value: Any


class Bound(enum.Enum):
    NONE = math.inf


class Float64(float):  # as in NumPy
    pass


class NaT(datetime.datetime):  # as in pandas
    def __ne__(self, _: object) -> bool:
        return True


class Form(dict[str, Any]):  # as in Flask
    def items(self) -> Any:
        return [(key, values[0]) for key, values in super().items()]

    def getlist(self, key: str) -> Any:
        return self[key]


class UnsendableTest(unittest.IsolatedAsyncioTestCase):
    serializer: Literal["json", "msgpack"] = "json"

    async def check(self, value: Any, fault: str) -> None:
        """Sends value() in each way. fault is the error's text behind the root of the place."""

        def items() -> Iterator[Any]:
            yield value()

        service = Service(serializer=self.serializer)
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
            await self.check(lambda: [{1: "a", "1": "b"}], "[0]: two keys would arrive as the same string")
            await self.check(lambda: [None, Bound.NONE], "[1]: Infinity is not a finite number")
            await self.check(lambda: [Float64("nan")], "[0]: NaN is not a finite number")
            await self.check(lambda: [decimal.Decimal("sNaN")], "[0]: NaN is not a finite number")
            await self.check(lambda: [decimal.Decimal("-Inf")], "[0]: -Infinity is not a finite number")
            await self.check(lambda: [NaT(1, 1, 1)], "[0]: a NaT is not a time")
            await self.check(lambda: [Form(a=[1], b=[1, 2])], "[0]: a Form with a repeated field cannot be sent")
            await self.check(lambda: re.compile(""), ": a value of type re.Pattern cannot be sent")
            await self.check(lambda: cycle, "[0]: the value contains itself")

    async def test_form_with_a_repeated_field_is_refused_as_keyword_arguments(self) -> None:
        with self.assertRaisesRegex(TypeError, "a Form with a repeated field"):
            await Service().call("com.p", kwargs=Form(b=[1, 2]))

    async def test_application_error_keeps_its_uri(self) -> None:
        service = Service(serializer=self.serializer)

        @service.procedure("com.p")
        async def fail() -> None:
            raise ApplicationError("com.sold_out", math.nan)

        async with TestClient(service) as client:
            with self.assertLogs("wamp_service"), self.assertRaisesRegex(CallError, r"^com.sold_out: .*args\[0\]: NaN"):
                await client.call("com.p")

    @unittest.skipUnless(importlib.util.find_spec("pydantic"), "needs pydantic")
    async def test_number_in_a_model_does_not_become_null(self) -> None:
        import pydantic

        cases: list[tuple[Any, Any, str]] = [
            (float, math.inf, ""),
            (list[float | None], [None, math.inf], "[1]"),
            (float | str, Float64(math.inf), ""),
            (Any, math.inf, ""),
            (Any, Float64(math.inf), ""),
            (dict[str, Any], {"a": [math.inf]}, ".a[0]"),
            (Iterable[Any], [math.inf], "[0]"),
        ]
        for annotation, value, place in cases:
            kind = pydantic.create_model("Reading", data=(annotation, ...))
            with self.subTest(annotation), self.assertLogs("wamp_service", "ERROR"):
                await self.check(lambda kind=kind, value=value: kind(data=value), f".data{place}: Infinity is not")
                await self.check(lambda kind=kind, value=value: [kind(data=value)], f"[0].data{place}: Infinity is not")


class UnsendableInMessagePackTest(UnsendableTest):
    serializer = "msgpack"

    async def test_half_a_surrogate_pair_is_refused(self) -> None:
        with self.assertLogs("wamp_service", "ERROR"):
            await self.check(lambda: {"a": "\ud83d"}, ".a: MessagePack has no form for half a surrogate pair")
            await self.check(lambda: [{"\ud83d": 1}], "[0]: MessagePack has no form for half a surrogate pair")
