"""Tests that no value from a router ends the session. The variables FIRST and SEEDS choose the random values."""

import asyncio
import json
import os
import random
import sys
import unittest
from typing import Any

from wamp_service import ApplicationError, CallResult

from .router import CALL, ERROR, EVENT, INVOCATION, RESULT, SUBSCRIBE, SUBSCRIBED, YIELD, RouterTest, soon

FIRST = int(os.environ.get("FIRST") or 1)
SEEDS = int(os.environ.get("SEEDS") or 100)
MAX_DEPTH = 128  # the deepest nesting that routers accept
LONG = "9" * 5000
# A client can receive these unusual numbers, because routers forward JSON unchanged and convert MessagePack and CBOR
# values to it.
NUMBERS = [LONG, f"-{LONG}", f"0.{LONG}", f"1e{LONG}", "9" * 4300, str(2**64), "-0", "5e-324", "NaN", "-Infinity"]
PIECES = [r"\ud83d", r"\ude00", r"\u0000", "AAAA", "A", "=", r"\\", r"\"", "é", "😀", r"\uffff", "{}", "%s"]
KEYS = ["self", "fun", "error", "callee", "enc_algo", "args", "details", "__class__", "refused_by_router"]
# The ids of the registrations and subscriptions of the package, and of those made through Service.session.
OWN = 1
AUTOBAHN = 2


def draw_string(rng: random.Random) -> str:
    return '"' + "".join(rng.choices(PIECES, k=rng.randrange(4))) + '"'


def draw_object(rng: random.Random, depth: int) -> str:
    keys = [rng.choice([json.dumps(rng.choice(KEYS)), draw_string(rng)]) for _ in range(rng.randrange(3))]
    return "{" + ",".join(f"{key}:{draw_value(rng, depth - 1)}" for key in keys) + "}"


def draw_value(rng: random.Random, depth: int) -> str:
    """Returns JSON with at most depth levels."""
    match rng.randrange(4 if depth else 2):
        case 0:
            return rng.choice([*NUMBERS, "null", "true"])
        case 1:
            return draw_string(rng)
        case 2:
            return draw_object(rng, depth)
        case _:
            levels = rng.choice([1, depth])
            before, after = rng.choice([("[", "]"), ('{"":', "}")])
            return before * levels + draw_value(rng, depth - levels) + after * levels


class ValuesTest(RouterTest):
    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        self.events: asyncio.Queue[object] = asyncio.Queue()
        self.service.procedure("com.echo")(lambda *args, **kwargs: [args, kwargs])

        @self.service.subscribe("com.news")
        async def on_event(*args: Any, **kwargs: Any) -> None:
            self.events.put_nowait(args)

        peer = await self.join()
        peer.send(SUBSCRIBED, (await peer.expect(SUBSCRIBE))[1], OWN)
        await peer.accept_registration(OWN)
        await soon(self.service.ready())
        self.session: Any = self.service.session

    def deliver(self, head: list[Any], payload: str) -> None:
        self.peer.sendMessage(f"{json.dumps(head)[:-1]},{payload}]".encode())

    async def answer(self) -> list[Any]:
        """Returns the service's next message, and fails at once if the session ends."""
        answer = asyncio.ensure_future(self.peer.inbox.get())
        await soon(asyncio.wait([answer, self.peer.is_closed], return_when=asyncio.FIRST_COMPLETED))
        self.assertTrue(answer.done(), f"the session has ended: {self.log[-1:]}")
        return answer.result()

    async def deliver_in_all_messages(self, caller: Any, handler: int, payload: str) -> list[Any]:
        """Delivers a payload in each kind of message, and returns the answer to the invocation."""
        calls = asyncio.gather(caller.call("com.p"), caller.call("com.p"), return_exceptions=True)
        requests = [(await self.answer())[1] for _ in range(2)]
        self.deliver([RESULT, requests[0], {}], payload)
        self.deliver([ERROR, CALL, requests[1], {}, "com.failed"], payload)
        self.deliver([EVENT, handler, 1, {}], payload)
        self.deliver([INVOCATION, 1, handler, {}], payload)
        answer = await self.answer()
        result, error = await soon(calls)
        if not isinstance(result, CallResult):
            self.assertIn("Autobahn cannot pass on", str(result))
        self.assertEqual(getattr(error, "error", None), "com.failed")
        return answer

    async def test_generated_values_leave_the_session_alive(self) -> None:
        self.session.register(lambda *args, **kwargs: [args, kwargs], "com.other")
        await self.peer.accept_registration(AUTOBAHN)
        self.session.subscribe(lambda *args, **kwargs: None, "com.other")
        self.peer.send(SUBSCRIBED, (await self.peer.expect(SUBSCRIBE))[1], AUTOBAHN)
        for seed in range(FIRST, FIRST + SEEDS):
            rng = random.Random(seed)
            payload = f"[0,{draw_value(rng, MAX_DEPTH - 1)}],{draw_object(rng, MAX_DEPTH)}"
            try:
                answer = await self.deliver_in_all_messages(self.service, OWN, payload)
                if answer[0] != YIELD:  # the handler has returned NaN or an infinity
                    self.assertEqual(answer[4], ApplicationError.INVALID_PAYLOAD)
                    self.assertRegex(payload, "NaN|Infinity|1e9")
                await soon(self.events.get())
                answer = await self.deliver_in_all_messages(self.session, AUTOBAHN, payload)
                if answer[0] != YIELD:
                    self.assertIn(answer[4], [ApplicationError.INVALID_ARGUMENT, ApplicationError.INVALID_PAYLOAD])
            except Exception as error:
                raise AssertionError(f"FIRST={seed} SEEDS=1 python -m unittest {self.id()}") from error

    @unittest.skipUnless(hasattr(sys, "get_int_max_str_digits"), "this Python converts any integer")
    async def test_long_integer_arrives_as_its_digits(self) -> None:
        self.deliver([INVOCATION, 1, OWN, {}], f"[{LONG},7]")
        self.assertEqual((await self.answer())[3], [[[LONG, 7], {}]])

    async def test_half_a_surrogate_pair_is_sent_back(self) -> None:
        self.peer.send(INVOCATION, 1, OWN, {}, ["é\\\ud83d"], {"\ude00": 1})
        self.assertEqual((await self.answer())[3], [[["é\\\ud83d"], {"\ude00": 1}]])
