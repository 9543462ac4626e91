"""Custom call options."""

import asyncio
from typing import Any

from wamp_service import CallOptions
from wamp_service.testing import TestClient

from .router import CALL, ERROR, RESULT, RouterTest, soon
from .test_addressed import REFUSED, WORKERS, list_workers


class CustomTest(RouterTest):
    async def test_each_attempt_of_each_kind_of_call_has_the_options(self) -> None:
        peer = await self.join(x_addressed_calls=True)
        custom = {"_request_id": "r1"}
        options = CallOptions(custom=custom)
        at_worker = CallOptions(custom=custom, instance="a")
        custom.clear()
        kinds: dict[str, Any] = {
            "call": lambda: self.service.call("com.p", options),
            "stream": lambda: anext(self.service.stream("com.p", options), None),
            "blocking": lambda: asyncio.to_thread(self.service.sync.call, "com.p", options),
            "one worker": lambda: self.service.call("com.p", at_worker),
            "all workers": lambda: self.service.call_all("com.p", options),
        }
        for kind, begin in kinds.items():
            calling = asyncio.ensure_future(begin())
            if "worker" in kind:
                await list_workers(peer, WORKERS[:1])
            first = await peer.expect_call("com.p")
            peer.send(ERROR, CALL, first[1], {}, "wamp.error.unavailable", [], REFUSED)
            retry = await peer.expect_call("com.p")
            peer.send(RESULT, retry[1], {})
            await soon(calling)
            self.assertEqual([first[2]["_request_id"], retry[2]["_request_id"]], ["r1", "r1"], kind)

    async def test_handler_gets_the_options_and_its_own_call_does_not(self) -> None:
        @self.service.procedure("com.inner")
        async def inner() -> Any:
            return self.service.invocation.details.get("_lang")

        @self.service.procedure("com.outer")
        async def outer() -> Any:
            return [await inner(), await self.service.call("com.inner")]

        async with TestClient(self.service) as client:
            self.assertEqual(await client.call("com.outer", CallOptions(custom={"_lang": "de"})), ["de", None])

    def test_bad_options_are_refused(self) -> None:
        names = ["timeout", "_id", "_Lang", "_a-b", "_lang\n", 1, "_term", "_traceparent", "_tracestate"]
        bad: list[Any] = ["", [("_lang", "de")], {"_lang": 1}, {"_lang": None}, *({name: "x"} for name in names)]
        for custom in bad:
            with self.subTest(custom), self.assertRaisesRegex(TypeError, "^custom: "):
                CallOptions(custom=custom)

    def test_options_stay_hashable(self) -> None:
        self.assertEqual(len({CallOptions(custom={"_lang": lang}) for lang in ("de", "de", "fr")}), 2)
