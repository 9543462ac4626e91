"""Tests that a result has only the fields that its annotation declares, with the default settings."""

import abc
import dataclasses
import functools
import importlib.util
import itertools
import sys
import unittest
from collections import defaultdict
from collections.abc import AsyncIterator, Awaitable, Iterable, Iterator, Mapping, Sequence
from typing import Annotated, Any, Generic, NamedTuple, NewType, Optional, Protocol, TypedDict, TypeVar

from wamp_service import CallError, Service
from wamp_service.testing import TestClient

T = TypeVar("T")
PUBLIC = {"name": "ann"}


@dataclasses.dataclass
class User:
    name: str


@dataclasses.dataclass
class StoredUser(User):
    secret: str = "s"


@dataclasses.dataclass
class Unrelated:
    name: str = "ann"
    secret: str = "s"


@dataclasses.dataclass
class Team:
    lead: "User"
    teams: list["Team"]


@dataclasses.dataclass
class Page(Generic[T]):
    rows: list[T]


@dataclasses.dataclass
class UserPage(Page[User]):
    pass


@dataclasses.dataclass
class Order:
    id: int
    status: str
    notes: list[str] = dataclasses.field(default_factory=list)


class Partial(TypedDict, total=False):
    name: str
    age: int


class Row(TypedDict):
    user: User


class TeamRow(TypedDict):
    user: "Team | Unrelated"


class Named(Protocol):
    name: str


class Entity(abc.ABC):  # noqa: B024
    pass


@dataclasses.dataclass
class Device(Entity):
    name: str = "ann"
    secret: str = "s"


class Pair(NamedTuple):
    public: User
    stored: StoredUser


UserID = NewType("UserID", User)
ANN = StoredUser("ann")
WHOLE = {"name": "ann", "secret": "s"}


async def answer(annotation: Any, value: Any) -> Any:
    def handler() -> Any:
        return value

    handler.__annotations__["return"] = annotation
    service = Service()
    service.procedure("com.p")(handler)
    async with TestClient(service) as client:
        return await client.call("com.p")


class DeclaredTest(unittest.IsolatedAsyncioTestCase):
    async def check(self, *cases: tuple[Any, Any, Any]) -> None:
        for annotation, value, want in cases:
            with self.subTest(annotation=annotation, value=value):
                self.assertEqual(await answer(annotation, value), want)

    async def check_fails(self, fault: str, *cases: tuple[Any, Any]) -> None:
        for annotation, value in cases:
            subtest = self.subTest(annotation=annotation, value=value)
            with subtest, self.assertLogs("wamp_service"), self.assertRaisesRegex(CallError, f"payload.*{fault}"):
                await answer(annotation, value)

    async def test_dictionary_that_would_lose_keys_needs_all_required_fields(self) -> None:
        envelope = {"status": "ok", "data": {"id": 7}}
        await self.check_fails(
            "is no Order: it lacks id",
            (Order, envelope),
            (list[Order], [envelope]),
            (Order | User, envelope),
        )
        await self.check_fails("is no Team: it lacks teams", (Team, {"lead": PUBLIC, "error": "none"}))
        await self.check(
            (Order, {"status": "ok"}, {"status": "ok"}),
            (Order, {"id": 7, "status": "ok", "secret": "s"}, {"id": 7, "status": "ok"}),
            (Order | dict[str, Any], envelope, envelope),
            (Partial, WHOLE, PUBLIC),
        )

    async def test_fields_under_an_annotation_that_cannot_be_resolved_fail_the_call(self) -> None:
        await self.check_fails(
            "cannot resolve the annotation",
            ("Imported", WHOLE),
            ("Imported", ANN),
            ("Imported", [WHOLE]),
            ("User | Imported", WHOLE),
            ("dict[str, Imported]", {"a": WHOLE}),
            ("any text", ANN),
        )
        await self.check(
            ("Imported", 7, 7), ("Imported | None", None, None), ("defaultdict", defaultdict(int, a=1), {"a": 1})
        )

    @unittest.skipUnless(importlib.util.find_spec("pydantic"), "needs pydantic")
    async def test_excluded_fields_are_never_sent(self) -> None:
        import pydantic
        import typing_extensions

        hidden = Annotated[str, pydantic.Field(exclude=True)]
        typed_dict: Any = typing_extensions.TypedDict

        class Account(pydantic.BaseModel, extra="allow"):
            name: str
            secret: str = pydantic.Field(exclude=True)

        class Showing(Account):
            secret: str

        plain = dataclasses.make_dataclass("Plain", [("name", str), ("secret", hidden)])
        await self.check(
            (Account, WHOLE, PUBLIC),
            (Account, Showing(**WHOLE), PUBLIC),
            (Account, Unrelated(), PUBLIC),
            (Account | Order, WHOLE, PUBLIC),
            (plain, plain(**WHOLE), PUBLIC),
            (typed_dict("Typed", {"name": str, "secret": hidden}), WHOLE, PUBLIC),
            (
                typed_dict("Late", {"name": str, "age": "NotRequired[int]"}) if sys.version_info >= (3, 11) else User,
                WHOLE,
                PUBLIC,
            ),
        )

    async def test_undeclared_fields_are_dropped_at_any_depth(self) -> None:
        await self.check(
            (User, ANN, PUBLIC),
            (User, WHOLE, PUBLIC),
            (User, Unrelated(), PUBLIC),
            (Optional[User], ANN, PUBLIC),  # noqa: UP045
            (Team | User, WHOLE, PUBLIC),
            (Annotated[User, "note"], ANN, PUBLIC),
            (Awaitable[User], ANN, PUBLIC),
            (UserID, ANN, PUBLIC),
            (Sequence[User | None], (ANN, None), [PUBLIC, None]),
            (tuple[User, ...], (ANN, ANN), [PUBLIC, PUBLIC]),
            (tuple[User, Any], (ANN, ANN), [PUBLIC, WHOLE]),
            (Pair, Pair(ANN, ANN), [PUBLIC, WHOLE]),
            (Mapping[str, list[User]], {"a": [ANN]}, {"a": [PUBLIC]}),
            (Row, {"user": ANN, "secret": "s"}, {"user": PUBLIC}),
            (Team, Team(ANN, [Team(ANN, [])]), {"lead": PUBLIC, "teams": [{"lead": PUBLIC, "teams": []}]}),
            (Page[User], Page([ANN]), {"rows": [PUBLIC]}),
            (UserPage, UserPage([ANN]), {"rows": [PUBLIC]}),
        )

    async def test_declared_and_untyped_fields_stay(self) -> None:
        await self.check(
            (User | StoredUser, ANN, WHOLE),
            (User | StoredUser, WHOLE, WHOLE),
            (User | dict[str, str], WHOLE, WHOLE),
            (Any, ANN, WHOLE),
            (dict[str, Any], {"a": ANN}, {"a": WHOLE}),
            (list, [ANN], [WHOLE]),
            (Page, Page([ANN]), {"rows": [WHOLE]}),
            (User, {"data": 1}, {"data": 1}),
        )

    async def test_value_of_another_member_of_a_union_stays_whole(self) -> None:
        await self.check(
            (Row | TeamRow, {"user": WHOLE, "secret": "s"}, {"user": WHOLE}),
            (Row | TeamRow, {"user": ANN}, {"user": PUBLIC}),
            (TeamRow | dict[str, User], {"user": WHOLE}, {"user": WHOLE}),
            (TeamRow | dict[str, User], {"other": WHOLE}, {"other": PUBLIC}),
            (User | Named, Device(), WHOLE),
            (User | Entity, Device(), WHOLE),
            (User | Entity, Unrelated(), PUBLIC),
            ("User | Imported", ANN, PUBLIC),
            ("list[User] | Imported", [ANN], [PUBLIC]),
        )

    @unittest.skipUnless(importlib.util.find_spec("pydantic"), "needs pydantic")
    async def test_extra_fields_and_aliases_that_a_class_declares_stay(self) -> None:
        import pydantic
        import typing_extensions

        class Login(pydantic.BaseModel):
            name: str
            password: str = pydantic.Field(validation_alias="secret")

        @pydantic.dataclasses.dataclass(config={"extra": "allow"})
        class Open:
            name: str

        typed_dict: Any = typing_extensions.TypedDict
        await self.check(
            (Login, WHOLE, WHOLE),
            (Open, WHOLE, WHOLE),
            (typed_dict("Extra", {"name": str}, extra_items=str), WHOLE, WHOLE),
            (typed_dict("Plain", {"name": str}), WHOLE, PUBLIC),
            (User | pydantic.BaseModel, Login.model_validate(WHOLE), {"name": "ann", "password": "s"}),
        )

    @unittest.skipUnless(importlib.util.find_spec("pydantic"), "needs pydantic")
    async def test_what_pydantic_is_told_to_keep_stays(self) -> None:
        import pydantic

        as_any: Any = pydantic.SerializeAsAny
        root: Any = pydantic.RootModel
        holder = pydantic.create_model("Holder", kept=(as_any[User], ...), plain=(User, ...))
        polymorphic: Any = {"polymorphic_serialization": True}

        class Animal(pydantic.BaseModel):
            model_config = polymorphic
            name: str = "ann"

        class Cat(Animal):
            secret: str = "s"

        class Login(pydantic.BaseModel):
            name: str
            password: str = pydantic.Field(validation_alias=pydantic.AliasChoices("pin", "secret"))

        await self.check(
            (as_any[User], ANN, WHOLE),
            (list[as_any[User]], [ANN], [WHOLE]),
            (as_any[list[User]], [ANN, WHOLE], [WHOLE, WHOLE]),
            (as_any[Animal] | User, ANN, PUBLIC),
            (root[as_any[User]], ANN, WHOLE),
            (holder, {"kept": ANN, "plain": ANN}, {"kept": WHOLE, "plain": PUBLIC}),
            (list[Animal], [Cat(), Unrelated(), WHOLE], [WHOLE, PUBLIC, PUBLIC]),
            (Login, WHOLE, WHOLE),
        )

    @unittest.skipUnless(importlib.util.find_spec("pydantic"), "needs pydantic")
    async def test_models_keep_their_own_keys_inside_a_value_of_another_class(self) -> None:
        import pydantic

        root: Any = pydantic.RootModel
        polymorphic: Any = {"polymorphic_serialization": True}
        signatures = itertools.count()

        class Order(pydantic.BaseModel):
            buyer: User = ANN

            @pydantic.field_serializer("buyer")
            def write_buyer(self, buyer: User) -> dict[str, str]:
                return {"name": buyer.name, "initial": buyer.name[0]}

            @pydantic.model_serializer(mode="wrap")
            def add(self, write: Any) -> Any:
                return {**write(self), "version": 1}

        class StoredOrder(Order):
            secret: str = "s"

        class Animal(pydantic.BaseModel):
            model_config = polymorphic
            name: str = "ann"

        class Cat(Animal):
            secret: str = "s"

        class Listing(pydantic.BaseModel, Generic[T]):
            rows: list[T]

            @pydantic.model_serializer(mode="wrap")
            def add(self, write: Any) -> Any:
                return {**write(self), "count": len(self.rows)}

        class Batch(pydantic.BaseModel, Generic[T]):
            rows: dict[str, T]

        class StoredBatch(pydantic.BaseModel):
            rows: dict[str, StoredOrder]
            secret: str = "s"

        class Reversed(pydantic.BaseModel, Generic[T]):
            rows: list[T]

            @pydantic.field_serializer("rows", mode="wrap")
            def reverse(self, rows: list[T], write: Any) -> Any:
                return write(rows[::-1])

        class Link(pydantic.BaseModel):
            name: str = "ann"

            @pydantic.model_serializer(mode="wrap")
            def sign(self, write: Any) -> Any:
                return {**write(self), "signature": next(signatures)}

        class Reply(pydantic.BaseModel, Generic[T]):
            data: T

        class Index(pydantic.BaseModel, Generic[T]):
            rows: dict[str, T]

            @pydantic.field_serializer("*", mode="wrap")
            def pass_on(self, value: Any, write: Any) -> Any:
                return write(value)

        class Newest(pydantic.BaseModel, Generic[T]):
            rows: list[T]

            @pydantic.model_serializer(mode="wrap")
            def reverse(self, write: Any) -> Any:
                return {"rows": write(self)["rows"][::-1]}

        class Photo(pydantic.BaseModel):
            url: str = "u"

        class StoredPhoto(Photo):
            secret: str = "s"

        @pydantic.dataclasses.dataclass
        class Box(Generic[T]):
            rows: list[T]

        order = {"buyer": {"name": "ann", "initial": "a"}, "version": 1}
        other_order = {"buyer": {"name": "al", "initial": "a"}, "version": 1}
        await self.check(
            (Listing[Order], Listing(rows=[Order(), StoredOrder()]), {"rows": [order, order], "count": 2}),
            (Listing[Order], Listing[StoredOrder](rows=[StoredOrder()]), {"rows": [order], "count": 1}),
            (Listing[Animal], Listing(rows=[Cat()]), {"rows": [WHOLE], "count": 1}),
            (Batch[User] | Batch[Order], Batch(rows={"a": StoredOrder()}), {"rows": {"a": order}}),
            (Batch[Order], StoredBatch(rows={"a": StoredOrder()}), {"rows": {"a": order}}),
            (list[Order], root[Any]([StoredOrder()]), [order]),
            (Reversed[Photo | Animal], Reversed(rows=[StoredPhoto(), Animal()]), {"rows": [PUBLIC, {"url": "u"}]}),
            (Reversed[Order], Reversed(rows=[Order(buyer=User("al")), Order()]), {"rows": [order, other_order]}),
            (Newest[Photo | Animal], Newest(rows=[StoredPhoto(), Animal()]), {"rows": [PUBLIC, {"url": "u"}]}),
            (Index[Order], Index(rows={"a": StoredOrder()}), {"rows": {"a": order}}),
            (Box[Order], Box([StoredOrder()]), {"rows": [order]}),
            (Box[User], Box([ANN]), {"rows": [PUBLIC]}),
        )
        # Each dump of this model differs from the one before.
        self.assertEqual(list((await answer(Reply[Link], Reply(data=Link())))["data"]), ["name", "signature"])

    async def test_name_that_only_type_checkers_import_is_found_in_the_value(self) -> None:
        @dataclasses.dataclass
        class Local(User):
            pass

        @dataclasses.dataclass
        class Stored(Local):
            secret: str = "s"

        await self.check(
            ("list[User]", [ANN], [PUBLIC]),
            ("Local | None", Stored("ann"), PUBLIC),
            ("MutableSequence[models.Local]", [Stored("ann")], [PUBLIC]),
        )

    async def test_items_of_a_stream_are_restricted(self) -> None:
        async def users() -> AsyncIterator[User]:
            yield ANN

        def pages(count: int) -> Iterator[list[User]]:
            yield [ANN] * count

        def returned() -> Iterable[User]:
            return (user for user in [ANN])

        for handler, want in (users, PUBLIC), (functools.partial(pages, 1), [PUBLIC]), (returned, PUBLIC):
            service = Service()
            service.procedure("com.p")(handler)
            async with TestClient(service) as client:
                self.assertEqual([item async for item in client.stream("com.p")], [want])
                self.assertEqual(await client.call("com.p"), [want])

    @unittest.skipUnless(importlib.util.find_spec("pydantic"), "needs pydantic")
    async def test_models_keep_their_aliases_serializers_and_exclusions(self) -> None:
        import pydantic

        class Account(pydantic.BaseModel):
            key: bytes = pydantic.Field(default=b"\xff", serialization_alias="Key")
            owner: User = ANN

            @pydantic.computed_field
            def size(self) -> int:
                return 1

        class Stored(Account, extra="allow"):
            owner: StoredUser = ANN
            secret: str = "s"

            @pydantic.computed_field
            def hash(self) -> str:
                return "h"

        class Hiding(Account):
            key: bytes = pydantic.Field(default=b"\xff", exclude=True)

        class Versioned(pydantic.BaseModel):
            @pydantic.model_serializer(mode="wrap")
            def add(self, write: Any) -> Any:
                return {**write(self), "version": 1}

        class StoredVersioned(Versioned):
            secret: str = "s"

        class Listing(pydantic.BaseModel, Generic[T]):
            rows: list[T]

        public = {"Key": b"\xff", "owner": PUBLIC, "size": 1}
        root: Any = pydantic.RootModel
        await self.check(
            (Account, Account(), public),
            (Account, Stored.model_validate({"extra": 1}), public),
            (Account, Hiding(), {"owner": PUBLIC, "size": 1}),
            (Page[Account], Page([Stored()]), {"rows": [public]}),
            (Listing[Account], Listing(rows=[Stored()]), {"rows": [public]}),
            (root[list[Account]], root[Any]([Stored()]), [public]),
            (Versioned, StoredVersioned(), {"version": 1}),
            (pydantic.BaseModel, Account(), public),
        )
