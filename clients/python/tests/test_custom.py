"""Tests the custom options of calls and events."""

import asyncio
import re
from pathlib import Path
from typing import Any

from wamp_service import CallOptions, Lease, PublishOptions
from wamp_service._publications import RESERVED_IN_EVENTS
from wamp_service.testing import TestClient

from .router import CALL, ERROR, EVENT, GOODBYE, PUBLISH, PUBLISHED, RESULT, SUBSCRIBE, SUBSCRIBED, RouterTest, soon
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
            self.assertIs(retry[2]["x_share_custom"], True)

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


class CustomEventTest(RouterTest):
    async def test_each_attempt_of_a_publication_has_the_options(self) -> None:
        peer = await self.join()
        custom = {"_request_id": "r1"}
        options = PublishOptions(custom=custom, retain=True)
        custom.clear()
        publishing = asyncio.create_task(self.service.publish("com.news", options))
        first = await peer.expect(PUBLISH)
        peer.send(GOODBYE, {"x_last_request": 0}, "wamp.close.system_shutdown")
        peer = await self.welcome()
        retry = await peer.expect(PUBLISH)
        peer.send(PUBLISHED, retry[1], 1)
        await soon(publishing)
        want = {"acknowledge": True, "retain": True, "_request_id": "r1", "x_share_custom": True}
        self.assertEqual([first[2], retry[2]], [want, want])

    async def test_subscriber_gets_the_options_and_its_own_publication_does_not(self) -> None:
        @self.service.subscribe("com.news")
        async def on_news() -> None:
            await self.service.publish("com.echo", self.service.event.details["_lang"])

        peer = await self.join()
        peer.send(SUBSCRIBED, (await peer.expect(SUBSCRIBE))[1], 7)
        peer.send(EVENT, 7, 1, {"_lang": "de"})
        self.assertEqual((await peer.expect(PUBLISH))[2:5], [{"acknowledge": True}, "com.echo", ["de"]])

    async def test_test_client_delivers_stores_and_records_the_options(self) -> None:
        @self.service.subscribe("com.news")
        async def on_news() -> None:
            await self.service.publish(
                "com.echo", PublishOptions(custom={"_echo": self.service.event.details["_lang"]})
            )

        read: list[str] = []

        @self.service.job
        async def read_history(_: Lease) -> None:
            async for event in self.service.events("com.echo", resume="0"):
                read.append(event.details["_echo"])

        async with TestClient(self.service) as client:
            await client.deliver("com.news", PublishOptions(custom={"_lang": "de"}))
            async with client.lease():
                await self.until(lambda: read)
        self.assertEqual([event.options for event in client.published], [{"_echo": "de"}])
        self.assertEqual(read, ["de"])

    def test_bad_options_are_refused(self) -> None:
        names = ["retain", "_id", "_Lang", "_a-b", "_lang\n", 1]
        bad: list[Any] = ["", [("_lang", "de")], {"_lang": 1}, {"_lang": None}, *({name: "x"} for name in names)]
        for custom in bad:
            with self.subTest(custom), self.assertRaisesRegex(TypeError, "^custom: "):
                PublishOptions(custom=custom)

    def test_names_that_routers_reserve_are_refused_only_in_events(self) -> None:
        source = Path(__file__).parents[3] / "router/internal/broker/reservedoptions.go"
        reserved = re.findall(r'^\t"(_\w+)",', source.read_text(), re.MULTILINE)
        self.assertCountEqual(RESERVED_IN_EVENTS, reserved)
        for name in reserved:
            with self.assertRaisesRegex(TypeError, f"^custom: '{name}' is reserved"):
                PublishOptions(custom={name: "x"})
        self.assertEqual(CallOptions(custom={"_position": "x"}).custom, {"_position": "x"})

    def test_none_is_no_option_and_causes_no_warning(self) -> None:
        self.assertEqual(PublishOptions(custom=None), PublishOptions())
        self.assertEqual(self.log, [])

    def test_options_stay_hashable(self) -> None:
        self.assertEqual(len({PublishOptions(custom={"_lang": lang}) for lang in ("de", "de", "fr")}), 2)
