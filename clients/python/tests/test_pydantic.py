"""Compares generated signatures and models with pydantic's own results, and tests describe."""

import datetime
import importlib.util
import itertools
import sys
import unittest
import warnings
import weakref
from collections import deque
from collections.abc import AsyncIterator, Iterable, Iterator
from typing import Annotated, Any
from unittest import mock

from wamp_service import Service
from wamp_service._json import JSON
from wamp_service._types import MismatchError, Parameters, take_converter

if not importlib.util.find_spec("pydantic"):
    raise unittest.SkipTest("pydantic is not installed")

import pydantic
import pydantic_core
from pydantic import BaseModel, Field, PlainSerializer

# Each entry is the source text that follows a parameter's name: its annotation and its default.
FORMS: list[str] = [
    ": int",
    ": int = 4",
    "=4",
    ": int = Field(gt=0)",
    ": int = Field(default=1, gt=0)",
    "=Field(default=2)",
    ": int = Field(default_factory=lambda: 3, le=7)",
    ": int = Field(default='6', validate_default=True)",
    ": int = Field(default=1, alias='other')",
    ": int | None = Field(default=None, gt=0)",
    ": Annotated[int, Field(gt=0)]",
    ": Annotated[int, Field(gt=0)] = 1",
    ": Annotated[int, Field(strict=True)] = Field(default=1, lt=7)",
    ": Annotated[int, Field(default_factory=lambda: 3)]",
]
CALLS: list[tuple[list[Any], dict[str, Any]]] = [
    ([], {}),
    ([-5], {}),
    (["5"], {}),
    ([5, 8], {}),
    ([5, -5], {}),
    ([5, "x"], {}),
    ([5, 5, 5], {}),
    ([5], {"b": "5"}),
    ([], {"b": 5}),
    ([], {"other": 5}),
]


class SignaturesTest(unittest.TestCase):
    def test_each_name_in_alias_choices_is_accepted(self) -> None:
        choices = pydantic.AliasChoices("userId", "uid", "other", pydantic.AliasPath("ids", 0))

        def handler(user: int = Field(0, validation_alias=choices), other: int = 0) -> tuple[int, int]:
            return user, other

        parameters = Parameters("com.p", handler)
        for keyword, want in {"userId": (5, 0), "uid": (5, 0), "user": (5, 0), "other": (0, 5)}.items():
            args, kwargs = parameters.convert([], {keyword: "5"})
            self.assertEqual(handler(*args, **kwargs), want)
        with self.assertRaisesRegex(MismatchError, "uid"):
            parameters.convert([], {"uid": 1, "userId": 2})

    def test_order_of_a_union_in_returns_counts(self) -> None:
        class Cat(BaseModel): ...

        class Dog(BaseModel): ...

        for union, want in (Cat | Dog, Cat), (Dog | Cat, Dog):
            self.assertIsInstance(take_converter("com.p", {"returns": union})({}), want)

    def test_validator_that_changes_its_input_takes_effect_once(self) -> None:
        class Price(BaseModel):
            cents: int = Field(ge=1000)

            @pydantic.model_validator(mode="before")
            @classmethod
            def scale(cls, data: Any) -> Any:
                data["cents"] *= 100
                return data

        class Offer(BaseModel, strict=True):
            day: datetime.date | None = None  # a strict model accepts a date as a string only in JSON mode
            default: Price

        def handler(offer: Offer) -> None: ...

        parameters = Parameters("com.p", handler)
        for day in None, "2024-02-29":
            [offer], _ = parameters.convert([{"day": day, "default": {"cents": 50}}], {})
            self.assertEqual(offer.default.cents, 5000)
        with self.assertRaisesRegex(MismatchError, "greater than or equal to 1000"):
            parameters.convert([{"default": {"cents": 5}}], {})

    def test_strict_model_takes_a_date_beside_bytes_that_a_validator_decodes(self) -> None:
        class Document(BaseModel):
            text: str

            @pydantic.model_validator(mode="before")
            @classmethod
            def decode(cls, data: Any) -> Any:
                if isinstance(data["text"], bytes):
                    data["text"] = data["text"].decode()
                return data

        class Upload(BaseModel, strict=True):
            day: datetime.date
            document: Document

        def handler(upload: Upload) -> None: ...

        [upload], _ = Parameters("com.p", handler).convert([{"day": "2024-02-29", "document": {"text": b"a"}}], {})
        self.assertEqual(upload.document.text, "a")

    def test_arguments_are_those_of_validate_call(self) -> None:
        compared = 0
        for first, separator, second in itertools.product(FORMS, (", ", ", *, ", ", /, "), FORMS):
            source = f"def handler(a{first}{separator}b{second}): return a, b"
            names: dict[str, Any] = {"Annotated": Annotated, "Field": Field}
            try:
                exec(source, names)
                reference = pydantic.validate_call(names["handler"])
            except Exception:  # Python or pydantic refuse the signature
                continue
            parameters = Parameters("com.p", names["handler"])
            for args, kwargs in CALLS:
                # Unlike pydantic, the package also accepts the name of a parameter that has an alias.
                if "alias" in second and ("b" in kwargs or "alias" in first):
                    continue
                try:
                    want = reference(*args, **kwargs)
                except pydantic.ValidationError:
                    want = None
                try:
                    converted = parameters.convert(args, kwargs)
                    got = names["handler"](*converted[0], **converted[1])
                except MismatchError:
                    got = None
                self.assertEqual(got, want, f"{source} with {args}, {kwargs}")
                compared += 1
        self.assertGreater(compared, 3000)


def as_text(value: Any) -> Any:
    """Replaces the binary data of a received value with the text that pydantic writes for b"text"."""
    if isinstance(value, dict):
        return {key: as_text(item) for key, item in value.items()}
    if isinstance(value, list):
        return [as_text(item) for item in value]
    assert value != "text", "binary data was sent as text"
    return "text" if isinstance(value, bytes) else value


def received(value: Any) -> Any:
    return JSON.decode(JSON.result(value)[0])[0]


class ModelsTest(unittest.TestCase):
    def kinds(self) -> Iterator[Any]:
        """Yields a model and a dataclass with the same fields."""
        fields: dict[str, Any] = {
            "data": (bytes, Field()),
            "card": (Annotated[str, PlainSerializer(lambda card: card[-2:], when_used="json")], Field("1234")),
            "key": (Annotated[bytes, PlainSerializer(lambda key: len(key), when_used="json")], Field(b"\xff")),
            "hidden": (str, Field("hash", exclude=True)),
            "type": (datetime.timedelta, Field(datetime.timedelta(1), serialization_alias="age")),
            "secret": (pydantic.SecretStr, Field(pydantic.SecretStr("s"))),
            "empty": (str, Field("")),
        }
        yield pydantic.create_model("Model", **fields)
        body = {name: default for name, (_, default) in fields.items()}
        annotations = {name: annotation for name, (annotation, _) in fields.items()}
        yield pydantic.dataclasses.dataclass(type("Data", (), {**body, "__annotations__": annotations}))

    def nestings(self, kind: Any, value: Any) -> Iterator[Any]:
        root: Any = pydantic.RootModel
        as_any: Any = pydantic.SerializeAsAny
        base = pydantic.create_model("Base", data=(bytes, ...))
        child = pydantic.create_model("Child", __base__=base, more=(kind, ...))
        yield value
        for annotation, content in [
            (kind, value),
            (base | child, child(data=value.data, more=value)),
            (base, child(data=value.data, more=value)),
            (list[kind], [value, value]),
            (dict[int, kind | None], {1: value, 2: None}),
            (tuple[kind, set[bytes]], (value, {value.data})),
            (tuple[kind, deque[bytes]], (value, deque([value.data]))),
            (Any, {"a": [value, value.data]}),
            (Annotated[kind, as_any()], value),
        ]:
            yield pydantic.create_model("Outer", inner=(annotation, ...))(inner=content)
            yield root[annotation](content)

    def test_values_are_sent_as_pydantic_writes_them_and_bytes_stay_binary(self) -> None:
        for kind, data in itertools.product(self.kinds(), (b"text", b"\xff\xfe", b"")):
            references = self.nestings(kind, kind(data=b"text"))
            for value, reference in zip(self.nestings(kind, kind(data=data)), references, strict=True):
                want = pydantic.TypeAdapter(type(reference)).dump_python(reference, mode="json", by_alias=True)
                got = received(value)
                self.assertEqual(as_text(got), want, repr(value))
                self.assertIn(repr(data), repr(got))

    def test_the_same_with_a_pydantic_that_always_reuses_serializers(self) -> None:
        serializer = pydantic_core.SchemaSerializer
        with mock.patch.object(pydantic_core, "SchemaSerializer", lambda schema, config: serializer(schema, config)):
            self.test_values_are_sent_as_pydantic_writes_them_and_bytes_stay_binary()

    def test_set_of_models_is_sent_unless_bytes_would_become_text(self) -> None:
        class Tag(BaseModel, frozen=True):
            name: str | bytes

        class Post(BaseModel):
            tags: set[Tag]

        self.assertEqual(received(Post(tags={Tag(name="a")})), {"tags": [{"name": "a"}]})
        with self.assertRaisesRegex(Exception, "unhashable"):
            received(Post(tags={Tag(name=b"a")}))

    def test_lists_of_models_arrive_like_their_items(self) -> None:
        class Line(BaseModel):
            count: int = Field(default=1, serialization_alias="n")
            note: str | None = None
            day: datetime.date = datetime.date(2026, 1, 2)
            hidden: str = Field(default="hash", exclude=True)

        class Longer(Line):
            more: int = 2

        class Open(BaseModel, extra="allow"):
            pass

        line = {"n": 1, "note": None, "day": "2026-01-02"}
        self.assertEqual(received([Line(), Line()]), [line, line])
        self.assertEqual(received([Line(), Longer(), 3]), [line, {**line, "more": 2}, 3])
        self.assertEqual(received([Open.model_validate({"data": b"a"})]), [{"data": b"a"}])
        misfit = Line().model_copy(update={"note": b"a"})
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            self.assertEqual(received([Line(), misfit]), [line, {**line, "note": b"a"}])

    def test_own_model_dump_and_model_serializer_are_obeyed(self) -> None:
        class Own(BaseModel):
            data: bytes
            hidden: str = "hash"

            def model_dump(self, **options: Any) -> dict[str, Any]:
                return super().model_dump(exclude={"hidden"}, **options)

        class Wrapped(BaseModel):
            data: bytes

            @pydantic.model_serializer(mode="wrap", when_used="json")
            def add(self, write: Any) -> Any:
                return {**write(self), "size": len(self.data)}

        self.assertEqual(received(Own(data=b"\xff")), {"data": b"\xff"})
        self.assertEqual(received(Wrapped(data=b"\xff")), {"data": b"\xff", "size": 1})

    def test_changes_of_an_own_model_dump_are_sent_beside_those_of_serializers(self) -> None:
        class Line(BaseModel):
            card: Annotated[str, PlainSerializer(lambda card: card[-2:], when_used="json")] = "1234"
            note: str | None = None

        class Own(BaseModel):
            data: bytes
            password: str = "secret"
            lines: list[Line] = [Line()]

            def model_dump(self, **options: Any) -> dict[str, Any]:
                changes = {"password": "***", "age": datetime.timedelta(1)}
                return {**super().model_dump(exclude_none=True, **options), **changes}

        want = {"data": b"\xff", "password": "***", "lines": [{"card": "34"}], "age": "P1D"}
        self.assertEqual(received(Own(data=b"\xff")), want)


class Order(BaseModel):
    quantity: int = Field(1, serialization_alias="count")


class DescribeTest(unittest.TestCase):
    def describe(self, handler: Any) -> tuple[Any, Any, Any]:
        """Returns the schemas of a handler's request and response, and the named schemas that they refer to."""
        service = Service("ws://unused", realm="shop")
        service.procedure("com.p")(handler)
        document = service.describe()
        operation = document["paths"]["/shop/call/com.p"]["post"]
        self.assertEqual(operation["operationId"], "com.p")
        parts = operation["requestBody"], operation["responses"]["200"]
        request, response = (part["content"]["application/json"]["schema"] for part in parts)
        return request, response, document["components"]["schemas"]

    def test_arguments_are_tuples_and_models_are_named(self) -> None:
        async def handler(order: Order, days: int = Field(1, gt=0)) -> Order:
            return order

        request, response, named = self.describe(handler)
        self.assertEqual([(each["minItems"], each["maxItems"]) for each in request["anyOf"]], [(1, 1), (2, 2)])
        order, days = request["anyOf"][1]["prefixItems"]
        self.assertEqual(days, {"title": "days", "type": "integer", "exclusiveMinimum": 0})
        result = response["properties"]["args"]["prefixItems"][0]
        fields = [
            [*named[each["$ref"].removeprefix("#/components/schemas/")]["properties"]] for each in (order, result)
        ]
        self.assertEqual(fields, [["quantity"], ["count"]])

    def test_required_keyword_makes_the_body_an_object(self) -> None:
        def handler(*numbers: int, unit: str, exact=False) -> None: ...  # type: ignore[no-untyped-def]

        request, response, _ = self.describe(handler)
        self.assertEqual(request["required"], ["kwargs"])
        self.assertEqual(request["properties"]["args"], {"type": "array", "items": {"type": "integer"}})
        kwargs = request["properties"]["kwargs"]
        self.assertEqual(
            (kwargs["properties"], kwargs["required"]), ({"unit": {"type": "string"}, "exact": {}}, ["unit"])
        )
        self.assertEqual(response["properties"]["args"]["prefixItems"], [{"type": "null"}])

    def test_streams_patterns_and_topics_are_left_out(self) -> None:
        async def stream() -> AsyncIterator[int]:
            yield 1

        def rows() -> Iterator[int]:
            return (number for number in [1])

        service = Service("ws://unused")
        service.procedure("com.stream")(stream)
        service.procedure("com.rows")(rows)
        service.procedure("com.", match="prefix")(lambda: 1)
        service.subscribe("com.t")(lambda: 1)
        self.assertEqual(service.describe()["paths"], {})

    def test_type_without_a_schema_names_its_procedure(self) -> None:
        def handler() -> unittest.TestCase:
            return self

        with self.assertRaisesRegex(TypeError, "handler of com.p"):
            self.describe(handler)


class FirstVersionTest(unittest.TestCase):
    @unittest.skipIf(sys.version_info >= (3, 14), "pydantic 1 needs an older Python")
    def test_model_with_its_own_model_dump_is_sent(self) -> None:
        from pydantic import v1

        class User(v1.BaseModel):
            name: str

            def model_dump(self, mode: str = "python", by_alias: bool = False) -> Any:
                return self.dict(by_alias=by_alias)

        with mock.patch.dict(sys.modules, pydantic=v1):
            self.assertEqual(JSON.dumps(User(name="a")), b'{"name":"a"}')


class IterablesTest(unittest.TestCase):
    def test_items_survive_a_key_that_needs_conversion(self) -> None:
        class Page(BaseModel):
            rows: Iterable[int]

        page = Page(rows=[1, 2])
        self.assertEqual(JSON.dumps([page, {datetime.date(2026, 1, 2): 0}]), b'[{"rows":[1,2]},{"2026-01-02":0}]')
        with self.assertRaisesRegex(Exception, "cannot be sent"):
            JSON.dumps([page, object()])
        page.rows = iter([3])
        self.assertEqual(JSON.dumps(page), b'{"rows":[3]}')

    def test_nested_and_untyped_items_survive_too(self) -> None:
        for annotation, extra in itertools.product([Any, dict[str, list[Iterable[int]]]], ["a", b"a"]):
            kind = pydantic.create_model("Holder", data=(annotation, ...), extra=(type(extra), ...))
            holder = kind(data={"rows": [(row for row in [1, 2])]}, extra=extra)
            with self.subTest(annotation=annotation, extra=extra):
                self.assertIn(b'{"rows":[[1,2]]}', JSON.dumps([holder, {datetime.date(2026, 1, 2): 0}]))

    def test_dumps_without_iterators_do_not_pile_up(self) -> None:
        class Dump(dict[str, Any]):
            """Unlike a dict, a subclass can have weak references."""

        dumps: list[weakref.ref[Dump]] = []
        alive: list[int] = []

        class Row(BaseModel):
            def model_dump(self, **_: Any) -> Dump:
                alive.append(sum(each() is not None for each in dumps))
                dump = Dump(number=1)
                dumps.append(weakref.ref(dump))
                return dump

        JSON.dumps([Row() for _ in range(20)])
        self.assertLessEqual(max(alive), 2)

    def test_bytes_are_sent_as_bytes_or_refused(self) -> None:
        class Node(BaseModel):
            type: bytes
            children: "list[Node]" = []

        refused: list[tuple[Any, object]] = [
            (Iterable[bytes], [b"a"]),
            (Iterable[Node] | None, [Node(type=b"a")]),
            (set[tuple[int, bytes]], {(1, b"a")}),
            (list[frozenset[frozenset[bytes]]], [[[b"a"]]]),
        ]
        for annotation, value in refused:
            kind = pydantic.create_model("Holder", data=(annotation, ...))
            for _ in range(2):
                with self.subTest(annotation), self.assertRaisesRegex(Exception, "Holder has bytes .*; use a list"):
                    JSON.dumps(kind(data=value))
        sent: list[tuple[Any, object]] = [
            (set[bytes], {b"a"}),
            (deque[bytes], [b"a"]),
            (list[tuple[int, bytes]], [(1, b"a")]),
            (tuple[Iterable[int], Node], ([1], Node(type=b"a"))),
            (Iterable[Any], [Node(type=b"a")]),
            (Any, iter([b"a"])),
            (Any, {(1, b"a")}),
        ]
        for annotation, value in sent:
            kind = pydantic.create_model("Holder", data=(annotation, ...))
            with self.subTest(annotation):
                self.assertIn(b'"\\u0000YQ=="', JSON.dumps(kind(data=value)))
