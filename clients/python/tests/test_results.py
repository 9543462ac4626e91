import dataclasses
import importlib.util
import unittest
from collections.abc import Awaitable, Iterator
from types import GenericAlias
from typing import Any

from wamp_service import CallError, CallResult, Service
from wamp_service.testing import TestClient


async def answer(annotation: Any, value: Any, validate_results: bool = True) -> Any:
    def handler() -> Any:
        return value

    handler.__annotations__["return"] = annotation
    service = Service(validate=not validate_results, validate_results=validate_results)
    service.procedure("com.p")(handler)
    async with TestClient(service) as client:
        return await client.call("com.p")


@unittest.skipUnless(importlib.util.find_spec("pydantic"), "pydantic is not installed")
class ResultsTest(unittest.IsolatedAsyncioTestCase):
    async def test_only_declared_fields_are_sent(self) -> None:
        from pydantic import BaseModel

        class User(BaseModel):
            name: str | bytes

        class Stored(User):
            secret: str

        class Open(User, extra="allow"):
            pass

        class Other(BaseModel):
            number: int

        @dataclasses.dataclass
        class Plain:
            name: str | bytes

        @dataclasses.dataclass
        class StoredPlain(Plain):
            secret: str

        for name in "ann", b"\xff":
            row: Any = {"name": name, "secret": "s"}
            want = {"name": name}
            values: Any = [(User, row), (User, Stored(**row)), (User, Open(**row)), (Plain, StoredPlain(**row))]
            for kind, value in values:
                for annotation, given, sent in [
                    (kind, value, want),
                    (kind | None, value, want),
                    (Other | kind, value, want),
                    (GenericAlias(Awaitable, kind), value, want),
                    (GenericAlias(list, kind), [value], [want]),
                    (GenericAlias(dict, (str, int | kind)), {"a": value}, {"a": want}),
                ]:
                    with self.subTest(annotation=annotation, value=value):
                        self.assertEqual(await answer(annotation, given), sent)
                self.assertEqual(await answer(kind, value, validate_results=False), want)

    async def test_mismatch_names_the_field_and_not_the_value(self) -> None:
        for annotation, value, field in [
            (int, None, "result"),
            (list[int], ["secret"], "result.0"),
            (None, 1, "result"),
        ]:
            with self.assertLogs("wamp_service", "ERROR"), self.assertRaises(CallError) as caught:
                await answer(annotation, value)
            self.assertEqual(caught.exception.error, "wamp.error.invalid_payload")
            self.assertIn(f": {field}: ", str(caught.exception))
            self.assertNotIn("secret", str(caught.exception))

    async def test_other_results_are_unchanged(self) -> None:
        self.assertEqual(await answer(bytes, b"\xff"), b"\xff")
        self.assertEqual(await answer(dict[str, Any], {"a": b"\xff"}), {"a": b"\xff"})
        self.assertIsNone(await answer(None, None))
        self.assertEqual(await answer(Iterator[int], (n for n in range(2))), [0, 1])
        for annotation in Any, CallResult:
            self.assertEqual((await answer(annotation, CallResult(1, 2))).results, (1, 2))

    async def test_unusable_annotation_fails_the_start(self) -> None:
        with self.assertRaisesRegex(TypeError, "handler of com.p cannot be used"):
            await answer(Service, None)
