"""Tests calls whose arguments do not fit the handler's signature."""

import functools
import inspect
from typing import Any
from unittest import mock

from wamp_service import CallError
from wamp_service.testing import TestClient

from .router import INVOCATION, YIELD, RouterTest


class ArgumentsTest(RouterTest):
    @mock.patch("wamp_service._options._warned", set())
    async def test_encrypted_payload_is_logged_once(self) -> None:
        self.service.procedure("com.p")(lambda customer="all": customer)
        peer = await self.join()
        await peer.accept_registration()
        plain: list[Any] = [{}]
        encrypted: list[Any] = [{"enc_algo": "cryptobox"}, "\0AQI="]
        for request, (rest, warnings) in enumerate([(plain, 0), (encrypted, 1), (encrypted, 1)], 1):
            peer.send(INVOCATION, request, 1, *rest)
            self.assertEqual((await peer.expect(YIELD))[3], ["all"])
            self.assertEqual(str(self.log).count("enc_algo"), warnings)

    async def test_only_wrong_arguments_are_blamed_on_the_caller_behind_a_decorator(self) -> None:
        def add(left: int, right: int) -> int:
            return left + right

        # Each URI maps to a handler, and to the arguments that a call passes before its last argument.
        wrappers: dict[str, tuple[Any, list[int]]] = {
            "com.passes": (lambda *args: add(*args), [1]),
            "com.binds": (lambda *args: add(*inspect.signature(add).bind(*args).args), [1]),
            "com.inspects": (lambda *args: add(**inspect.getcallargs(add, *args)), [1]),
            "com.dispatches": (functools.singledispatch(functools.wraps(add)(lambda right: add(1, right))), []),
            "com.supplies": (lambda *args: add(1, *args), []),
            "com.narrows": (lambda right: add(1, right), []),
        }
        for uri, (wrapper, _) in wrappers.items():
            self.service.procedure(uri)(functools.wraps(add)(wrapper))
        async with TestClient(self.service) as client:
            for uri, (_, first) in wrappers.items():
                for last, want in (["x"], "runtime_error"), ([], "invalid_argument"), ([1, 2, 3], "invalid_argument"):
                    with self.subTest(uri, last=last), self.assertRaisesRegex(CallError, f"^wamp.error.{want}"):
                        await client.call(uri, *first, *last)
