"""Tests that a result has only the fields that its annotation declares, with the default settings."""

import dataclasses
import functools
import importlib.util
import unittest
from collections.abc import AsyncIterator, Awaitable, Iterable, Iterator, Mapping, Sequence
from typing import Annotated, Any, Generic, NamedTuple, NewType, Optional, TypedDict, TypeVar

from wamp_service import Service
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


class Row(TypedDict):
    user: User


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
            ("any text", ANN, WHOLE),
        )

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
