"""Tests that values arrive alike with each serialization, and with or without the native libraries."""

import asyncio
import base64
import collections
import dataclasses
import datetime
import decimal
import enum
import importlib.util
import json
import math
import os
import random
import subprocess
import sys
import unittest
import uuid
from collections.abc import AsyncIterator, Iterator
from typing import Any
from unittest import mock

import msgpack
from wamp_service import ApplicationError, Service, _json
from wamp_service._codec import Codec
from wamp_service._errors import PayloadError
from wamp_service._json import JSON
from wamp_service._msgpack import MessagePack

from .router import CALL, ERROR, EVENT, INVOCATION, RESULT, SUBSCRIBE, SUBSCRIBED, YIELD, RouterTest, soon
from .test_values import draw_value

MSGPACK = MessagePack()
Point = collections.namedtuple("Point", ["x", "y"])
MOMENT = datetime.datetime(2026, 1, 2, 3, 4, 5, 6000, datetime.timezone.utc)


class Color(str, enum.Enum):
    RED = "red"


class Level(enum.IntEnum):
    HIGH = 3


class Holiday(enum.Enum):
    FIRST = datetime.date(2026, 1, 1)


class Labeled(str):
    def __new__(cls, value: int, label: str) -> Any:
        member: Any = str.__new__(cls, label)
        member._value_ = value
        return member


class Choices(enum.EnumMeta):
    """A metaclass of its own, as Django's enums have."""


class Size(Labeled, enum.Enum):
    SMALL = 1, "small"


class Weight(Labeled, enum.Enum, metaclass=Choices):
    LIGHT = 2, "light"


class Text(str):
    def __str__(self) -> str:
        return "another text"


class Number(int):
    pass


class Real(float):
    pass


class Form(dict[str, Any]):
    """Like Django's QueryDict, it shows other values than it stores."""

    def items(self) -> Any:
        return [(key, values[-1]) for key, values in super().items()]


@dataclasses.dataclass
class Row:
    _id: Any
    note: Any = None


# Each value that is sent, with the value that arrives.
VALUES: list[tuple[Any, Any]] = [
    *[
        (same, same)
        for same in (None, 2**64 - 1, -(2**63), 0.1, -0.0, 1e300, "null", "\0 no base64", "é😀", b"", b"\xff")
    ],
    ((bytearray(b"a"), memoryview(b"b")), [b"a", b"b"]),
    ([Color.RED, Level.HIGH, Holiday.FIRST], ["red", 3, "2026-01-01"]),
    ([Size.SMALL, Weight.LIGHT], [1, 2]),
    ({Size.SMALL: None}, {"1": None}),
    ([Text("a"), Number(1), Real(0.5), Point(1, None)], ["a", 1, 0.5, [1, None]]),
    (Form(a=[1, 2]), {"a": 2}),
    ([MOMENT, MOMENT.time()], ["2026-01-02T03:04:05.006000+00:00", "03:04:05.006000"]),
    ([uuid.UUID(int=1), decimal.Decimal("1.50")], ["00000000-0000-0000-0000-000000000001", "1.50"]),
    (Row(Row({1: b"a"})), {"_id": {"_id": {"1": b"a"}, "note": None}, "note": None}),
    (
        dict.fromkeys([2, 0.5, True, None, Color.RED, Level.HIGH, Text("a"), Holiday.FIRST, b"a"]),
        dict.fromkeys(["2", "0.5", "true", "null", "red", "3", "a", "2026-01-01", "\0YQ=="]),
    ),
    (json.loads("[" * 300 + "]" * 300), json.loads("[" * 300 + "]" * 300)),
]


def received(codec: Codec, value: Any) -> Any:
    return codec.decode(codec.message(YIELD, 1, [{}], codec.result(value), 1 << 20))[3][0]


def without_native_libraries() -> Any:
    return mock.patch.multiple(_json, orjson=None, b64decode=base64.b64decode)


class CodecsTest(unittest.TestCase):
    def check(self, codec: Codec, values: list[tuple[Any, Any]]) -> None:
        for sent, want in values:
            # repr shows a changed type too. The bytes make JSON's decoder take another path.
            self.assertEqual(repr(received(codec, sent)), repr(want))
            self.assertEqual(repr(received(codec, [sent, b"a"])), repr([want, b"a"]))

    def test_json(self) -> None:
        integers = [2**64, 2**64 + 1, -(2**63) - 1, 10**30, 7**400]
        values = [*VALUES, *[(same, same) for same in [*integers, {"a": 2**64 + 1}, "\ud83d", {"\ude00": 1}, 2.0**64]]]
        self.check(JSON, values)
        with without_native_libraries():
            self.check(JSON, values)

    def test_nested_classes_with_odd_keys_take_no_exponential_time(self) -> None:
        sent: Any = None
        want: Any = None
        for _ in range(50):
            sent = Row(sent, {1: 2})
            want = {"_id": want, "note": {"1": 2}}
        self.assertEqual(received(JSON, sent), want)

    def test_object_that_contains_itself_is_refused_with_a_high_recursion_limit(self) -> None:
        program = """
import dataclasses, sys, threading
from wamp_service._json import JSON
sys.setrecursionlimit(1_000_000)
for _ in range(int(sys.argv[1])):
    threading.Thread(target=threading.Event().wait, daemon=True).start()
node = dataclasses.make_dataclass("Node", ["parent"])(None)
node.parent = node
JSON.result(node)
"""
        for threads in "0", "1":
            command = [sys.executable, "-B", "-c", program, threads]
            ended = subprocess.run(command, capture_output=True, text=True, check=False)
            self.assertIn("result.parent: the value contains itself", ended.stderr)

    def test_view_with_gaps_is_refused_with_its_place(self) -> None:
        for codec in JSON, MSGPACK:
            with self.assertRaisesRegex(PayloadError, r"^result\.a: the value of type memoryview cannot be converted"):
                codec.result({"a": memoryview(b"abcd")[::2]})

    def test_message_pack(self) -> None:
        integers = [(2**64, 2.0**64), *[(each, str(each)) for each in (2**64 + 1, -(2**63) - 1, 2**1024 - 1, 7**400)]]
        self.check(MSGPACK, [*VALUES, *integers, ("\0AQI=", "\0AQI=")])

    def test_native_libraries_decode_like_the_standard_library(self) -> None:
        texts = [f"[0,{space}{2**64 + 1}]" for space in " \t\r\n"]
        texts += [
            f'["\\u0000{text}"]'
            for text in ("YQ", "YQ=", "YQ==", "YQ===", "YQ==YQ==", "=", "YR==", "YWJj=", "YWJj====", "é")
        ]
        texts += [f"[{draw_value(random.Random(seed), 3)}]" for seed in range(2000)]
        for text in texts:
            with without_native_libraries():
                want = JSON.decode(text.encode())
            self.assertEqual(repr(JSON.decode(text.encode())), repr(want), text[:200])

    def test_unusual_message_pack_arrives_as_at_a_json_client(self) -> None:
        cases: list[tuple[bytes, Any]] = [
            (msgpack.packb(msgpack.Timestamp(1_700_000_000, 500_000_000)), "2023-11-14T22:13:20.5Z"),
            (msgpack.packb({"a": msgpack.Timestamp(0, 0)}), {"a": "1970-01-01T00:00:00Z"}),
            (msgpack.packb(msgpack.Timestamp(2**40, 0)), 2**40),
            (b"\xd4\x00\x00", None),  # JavaScript's undefined
            (b"\xd4\xff\xff", None),  # an invalid date of msgpackr
            (b"\xd7\xff" + b"\xff" * 8, b"\xff" * 8),  # a date with too many nanoseconds
            (b"\xd4\x05a", b"a"),
            (b"\xd4\xf0a", b"a"),
            (b"\xc7\x00\x05", b""),
            (b"\xa2a\xff", b"a\xff"),
            (msgpack.packb({1: 0, None: 1, (1, 2): 2, b"a": 3}), {"1": 0, "null": 1, "[1,2]": 2, "\0YQ==": 3}),
            (msgpack.packb(math.inf), math.inf),
        ]
        for data, want in cases:
            with self.subTest(data):
                self.assertEqual(MSGPACK.decode(b"\x92" + data + b"\xa1z"), [want, "z"])


class SettingTest(unittest.TestCase):
    def test_argument_outranks_the_variable(self) -> None:
        for variable, given, want in ("", None, "json"), ("msgpack", None, "msgpack"), ("msgpack", "json", "json"):
            with mock.patch.dict(os.environ, WAMP_SERIALIZER=variable):
                self.assertEqual(Service(serializer=given)._wamp_service.settings.codec.name, want)  # type: ignore[arg-type]

    def test_other_value_is_refused(self) -> None:
        with mock.patch.dict(os.environ, WAMP_SERIALIZER="cbor"):
            with self.assertRaisesRegex(ValueError, "^WAMP_SERIALIZER: 'cbor' is not json or msgpack$"):
                Service()
            with self.assertRaisesRegex(ValueError, "^serializer: 'JSON' is not json or msgpack$"):
                Service(serializer="JSON")  # type: ignore[arg-type]


class MessagePackTest(RouterTest):
    serializer = "msgpack"

    async def test_calls_of_the_package_and_of_autobahn(self) -> None:
        peer = await self.join()
        await soon(self.service.ready())
        session: Any = self.service.session
        for caller in self.service, session:
            result = asyncio.ensure_future(caller.call("com.p", b"\xff", name="a"))
            call = await peer.expect(CALL)
            self.assertEqual(call[3:], ["com.p", [b"\xff"], {"name": "a"}])
            peer.send(RESULT, call[1], {}, [b"\xfe"])
            self.assertEqual(await soon(result), b"\xfe")

    @unittest.skipUnless(importlib.util.find_spec("pydantic"), "needs pydantic")
    async def test_bytes_in_an_untyped_field_of_a_model_stay_bytes(self) -> None:
        import pydantic

        class Upload(pydantic.BaseModel):
            meta: dict[Any, Any]

        class Quoted(pydantic.BaseModel):
            data: Any
            plain: Any

            @pydantic.field_serializer("data", mode="wrap")
            def quote(self, data: Any, write: Any) -> str:
                return f"{write(data)}!"

        @self.service.procedure("com.upload")
        async def upload() -> Upload:
            inner = Upload(meta={b"a": Quoted(data=b"abc", plain=b"b")})
            return Upload(meta={"thumb": b"\xff", "parts": iter([b"a"]), "inner": inner})

        peer = await self.join()
        await peer.accept_registration(1)
        peer.send(INVOCATION, 1, 1, {})
        meta = {"thumb": b"\xff", "parts": [b"a"], "inner": {"meta": {"\0YQ==": {"data": "YWJj!", "plain": b"b"}}}}
        self.assertEqual(await peer.expect(YIELD), [YIELD, 1, {}, [{"meta": meta}]])

    async def test_streams_and_errors(self) -> None:
        @self.service.procedure("com.rows")
        async def rows(count: int) -> AsyncIterator[bytes]:
            for _ in range(count):
                yield b"a"

        @self.service.procedure("com.fail")
        def fail() -> Iterator[None]:
            raise ApplicationError("com.failed", b"a", why="b")

        peer = await self.join()
        await peer.accept_registration(1)
        await peer.accept_registration(2)
        peer.send(INVOCATION, 1, 1, {}, [20])
        self.assertEqual(await peer.expect(YIELD), [YIELD, 1, {}, [[b"a"] * 20]])
        peer.send(INVOCATION, 2, 1, {"receive_progress": True}, [1])
        self.assertEqual(await peer.expect(YIELD), [YIELD, 2, {"progress": True}, [b"a"]])
        self.assertEqual(await peer.expect(YIELD), [YIELD, 2, {}])
        peer.send(INVOCATION, 3, 2, {})
        self.assertEqual(await peer.expect(ERROR), [ERROR, INVOCATION, 3, {}, "com.failed", [b"a"], {"why": "b"}])

    async def test_events_and_gaps_reach_two_handlers(self) -> None:
        seen: list[list[object]] = [[], []]
        for each in seen:
            self.service.subscribe("com.news", on_gap=lambda each=each: each.append("gap"))(each.append)  # type: ignore[misc]
        peer = await self.join()
        peer.send(SUBSCRIBED, (await peer.expect(SUBSCRIBE))[1], 1)
        peer.send(EVENT, 1, 1, {}, [b"a"])
        peer.send(EVENT, 1, 0, {"_notice": "gap"})
        await self.until(lambda: seen == [[b"a", "gap"]] * 2)
