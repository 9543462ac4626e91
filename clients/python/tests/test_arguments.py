"""Tests calls whose arguments do not fit the handler's signature."""

import asyncio
import functools
import inspect
from typing import Any

from wamp_service import CallError
from wamp_service.testing import TestClient

from .router import CALL, ERROR, EVENT, INVOCATION, RESULT, SUBSCRIBE, SUBSCRIBED, RouterTest, soon


class ArgumentsTest(RouterTest):
    async def test_encrypted_payload_fails_its_call_and_reaches_no_handler(self) -> None:
        heard: list[str] = []
        self.service.procedure("com.p")(lambda customer="all": customer)
        self.service.subscribe("com.t")(lambda customer="all": heard.append(customer))
        peer = await self.join()
        peer.send(SUBSCRIBED, (await peer.expect(SUBSCRIBE))[1], 5)
        await peer.accept_registration()
        encrypted = [{"enc_algo": "cryptobox"}, "\0AQI="]
        text = "an encrypted payload (enc_algo) cannot be read"
        peer.send(INVOCATION, 1, 1, *encrypted)
        self.assertEqual((await peer.expect(ERROR))[4:], ["wamp.error.invalid_argument", [text]])

        peer.send(EVENT, 5, 1, *encrypted)
        peer.send(EVENT, 5, 2, {}, ["ann"])
        await self.until(lambda: heard)
        self.assertEqual(heard, ["ann"])
        self.assertIn(f"dropped an event of com.t: {text}", self.log)

        calling = asyncio.create_task(self.service.call("com.other", timeout=None))
        peer.send(RESULT, (await peer.expect(CALL))[1], *encrypted)
        with self.assertRaisesRegex(CallError, "invalid_payload: an encrypted payload"):
            await soon(calling)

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
