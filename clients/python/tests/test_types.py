import asyncio
import dataclasses
import datetime
import enum
import importlib.util
import sys
import unittest
import uuid
from types import GenericAlias
from typing import Annotated, Any, Literal

from wamp_service import CallError, Service
from wamp_service._types import annotations_of

from .router import CALL, ERROR, EVENT, INVOCATION, RESULT, SUBSCRIBE, SUBSCRIBED, YIELD, RouterTest, soon

HAS_PYDANTIC = importlib.util.find_spec("pydantic") is not None


class Size(enum.Enum):
    SMALL = "s"


@dataclasses.dataclass
class Line:
    id: uuid.UUID
    size: Size
    at: datetime.datetime
    photo: bytes


LINE = Line(uuid.UUID(int=1), Size.SMALL, datetime.datetime(2024, 2, 29, 12), b"\xff")
SENT = {"id": str(LINE.id), "size": "s", "at": "2024-02-29T12:00:00", "photo": "\0/w=="}


class SendingTest(RouterTest):
    async def test_returns_that_is_not_a_type_is_refused(self) -> None:
        for value in "Line", 5, None, [Line]:
            with self.subTest(value), self.assertRaisesRegex(TypeError, "returns is not a type"):
                await self.service.call("com.p", returns=value)

    async def test_a_repeat_sends_the_values_that_the_call_was_given(self) -> None:
        peer = await self.join()
        lines = [LINE]
        call = asyncio.create_task(self.service.call("com.p", lines, kwargs={"returns": "data"}, idempotent=True))
        for _ in range(2):
            sent = await peer.expect(CALL)
            self.assertEqual(sent[4:], [[[SENT]], {"returns": "data"}])
            lines.clear()
            peer.send(ERROR, CALL, sent[1], {}, "wamp.error.canceled")
        call.cancel()

    async def test_keys_are_converted_like_values(self) -> None:
        peer = await self.join()
        call = asyncio.create_task(self.service.call("com.p", {LINE.id: {Size.SMALL: LINE}}))
        self.assertEqual((await peer.expect(CALL))[4], [{SENT["id"]: {"s": SENT}}])
        call.cancel()

    @unittest.skipIf(HAS_PYDANTIC, "pydantic is installed")
    async def test_validation_without_pydantic_names_the_extra(self) -> None:
        with self.assertRaisesRegex(ImportError, r"wamp-service\[pydantic\]"):
            Service(self.address, validate=True)


@unittest.skipUnless(HAS_PYDANTIC, "pydantic is not installed")
class ValidationTest(RouterTest):
    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        self.service = Service(self.address, redial_after=60, validate=True)

    async def test_type_error_of_a_handler_with_an_alias_is_a_runtime_error(self) -> None:
        import pydantic

        @self.service.procedure("com.p")
        def handler(total: int = pydantic.Field(alias="sum")) -> None:
            raise TypeError("a bug")

        peer = await self.join()
        await peer.accept_registration()
        for request, keyword in enumerate(["total", "sum"], 1):
            peer.send(INVOCATION, request, 1, {}, [], {keyword: 1})
            self.assertEqual((await peer.expect(ERROR))[4], "wamp.error.runtime_error", keyword)

    async def test_arguments_are_converted_and_a_mismatch_names_its_field(self) -> None:
        import pydantic

        class Order(pydantic.BaseModel):
            lines: list[Line]
            total: int = pydantic.Field(alias="sum")

        @self.service.procedure("com.p")
        def handler(order: Order, *more: int, count: Annotated[int, pydantic.Field(gt=0)] = 1) -> Order:
            self.assertEqual(order.lines, [LINE])
            return order

        peer = await self.join()
        await peer.accept_registration()
        order = {"lines": [SENT], "sum": 3}
        peer.send(INVOCATION, 1, 1, {}, [order])
        self.assertEqual((await peer.expect(YIELD))[3], [order])
        cases: list[tuple[list[Any], dict[str, Any], str]] = [
            ([{**order, "lines": [{**SENT, "size": "huge"}]}], {}, "order.lines.0.size: "),
            ([order, 1, "two"], {}, "more.1: "),
            ([order], {"count": 0}, "count: "),
            ([], {}, "'order'"),
        ]
        for args, kwargs, field in cases:
            peer.send(INVOCATION, 2, 1, {}, args, kwargs)
            error = await peer.expect(ERROR)
            self.assertEqual(error[4], "wamp.error.invalid_argument")
            self.assertIn(field, error[5][0])

    async def test_binary_and_strict_models_make_the_round_trip(self) -> None:
        import pydantic

        class File(pydantic.BaseModel):
            data: bytes
            ages: set[datetime.timedelta]

        class Strict(pydantic.BaseModel, strict=True):
            id: uuid.UUID
            count: int

        peer = await self.join()

        async def echo(model: Any, **changes: Any) -> Any:
            call = asyncio.create_task(self.service.call("com.p", model, returns=type(model)))
            sent = await peer.expect(CALL)
            peer.send(RESULT, sent[1], {}, [{**sent[4][0], **changes}])
            return await soon(call)

        for data in b"\0abcd", b"text", b"\xff":
            file = File(data=data, ages={datetime.timedelta(days=1)})
            self.assertEqual(await echo(file), file)
        strict = Strict(id=LINE.id, count=1)
        self.assertEqual(await echo(strict), strict)
        with self.assertRaisesRegex(CallError, "com.p: result.count: "):
            await echo(strict, count="1")

    async def test_event_that_does_not_fit_is_logged(self) -> None:
        got: list[list[Line]] = []

        @self.service.subscribe("com.t")
        async def handler(lines: list["Line"]) -> None:
            got.append(lines)

        peer = await self.join()
        peer.send(SUBSCRIBED, (await peer.expect(SUBSCRIBE))[1], 5)
        peer.send(EVENT, 5, 1, {}, [[7]])
        peer.send(EVENT, 5, 2, {}, [[SENT]])
        await self.until(lambda: got)
        self.assertEqual(got, [[LINE]])
        self.assertIn("dropped an event of com.t: lines.0: ", "".join(self.log))

    async def test_quoted_names_are_resolved_at_any_depth(self) -> None:
        def handler(a: dict[str, list["Line"]] | None, b: Annotated[set["Size"], "Size"]) -> list[Literal["Line"]]:
            return []

        want = {"a": dict[str, list[Line]] | None, "b": Annotated[set[Size], "Size"], "return": list[Literal["Line"]]}
        self.assertEqual(annotations_of(handler), want)

    @unittest.skipUnless(sys.version_info < (3, 11), "later versions evaluate the strings themselves")
    async def test_string_that_is_no_type_is_left_alone(self) -> None:
        def handler() -> None: ...

        handler.__annotations__["return"] = GenericAlias(tuple, ("order id", "price in cents"))
        self.assertEqual(annotations_of(handler), handler.__annotations__)

    async def test_results_are_converted(self) -> None:
        peer = await self.join()
        call = asyncio.create_task(self.service.call("com.p", returns=Line))
        sent = await peer.expect(CALL)
        self.assertEqual(sent[4:], [])
        peer.send(RESULT, sent[1], {}, [SENT])
        self.assertEqual(await soon(call), LINE)
        item = asyncio.ensure_future(anext(self.service.stream("com.p", returns=list[Line])))
        peer.send(RESULT, (await peer.expect(CALL))[1], {"progress": True}, [[{**SENT, "id": 1}]])
        with self.assertRaisesRegex(CallError, "invalid_argument: com.p: result.0.id: "):
            await soon(item)

    async def test_annotation_that_cannot_be_checked_fails_the_start(self) -> None:
        @self.service.procedure("com.p")
        def handler(loop: asyncio.Event) -> None: ...

        with self.assertRaisesRegex(TypeError, "annotations of the handler of com.p"):
            await self.service.start()
