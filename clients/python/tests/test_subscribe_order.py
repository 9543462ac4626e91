"""Tests that SUBSCRIBE precedes the program's later calls and publications."""

import asyncio
from typing import Any
from unittest.mock import ANY

from wamp_service import CallError, Subscription

from .router import (
    CALL,
    ERROR,
    EVENT,
    PUBLISH,
    RESULT,
    SUBSCRIBE,
    SUBSCRIBED,
    UNSUBSCRIBE,
    UNSUBSCRIBED,
    RouterTest,
    soon,
)


class SubscribeOrderTest(RouterTest):
    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        self.heard: list[str] = []

    def subscribe(self, topic: str = "com.t", **options: Any) -> Subscription:
        async def hear(text: str) -> None:
            self.heard.append(text)

        subscription = self.service.subscribe(topic, **options)
        subscription(hear)
        return subscription

    def start(self, program: Any) -> None:
        """Runs a coroutine whose last request the router never answers."""
        task = asyncio.create_task(program)
        task.add_done_callback(lambda _: task.cancelled() or task.exception())
        self.addCleanup(task.cancel)

    async def connect(self) -> None:
        await self.join()
        await soon(self.service.ready())

    async def expect(self, *kinds: int) -> list[int]:
        """Returns the request ids of the next messages, which must have these types."""
        return [(await self.peer.expect(kind))[1] for kind in kinds]

    async def expect_only(self, text: str) -> None:
        self.peer.send(EVENT, 5, 1, {}, [text])
        await self.until(lambda: self.heard)
        await soon(self.service.ready())
        self.assertEqual(self.heard, [text])
        self.assertTrue(self.peer.inbox.empty())

    async def test_call_follows_without_waiting_for_the_answer(self) -> None:
        async def program() -> None:
            self.subscribe()
            await self.service.call("com.p")

        await self.connect()
        self.start(program())
        request, _ = await self.expect(SUBSCRIBE, CALL)
        self.peer.send(SUBSCRIBED, request, 5)
        await self.expect_only("new")

    async def test_publication_of_a_thread_follows(self) -> None:
        def program() -> None:
            self.subscribe()
            self.service.sync.publish("com.t")

        await self.connect()
        self.start(asyncio.to_thread(program))
        await self.expect(SUBSCRIBE, PUBLISH)

    async def test_waiting_requests_follow_at_the_start_and_after_a_reconnect(self) -> None:
        self.subscribe()
        await self.service.start()
        for _ in range(2):
            self.start(self.service.call("com.p"))
            self.start(self.service.publish("com.t"))
            await self.welcome()
            await self.expect(SUBSCRIBE, CALL, PUBLISH)
            self.peer.drop()
            await self.until(lambda: not self.service.session)

    async def test_call_at_the_start_follows_all_topics(self) -> None:
        for i in range(100):
            self.subscribe(f"com.t{i}")
        await self.service.start()
        self.start(self.service.call("com.p"))
        await self.welcome()
        await self.expect(*[SUBSCRIBE] * 100, CALL)

    async def test_call_follows_all_added_topics(self) -> None:
        async def program() -> None:
            for i in range(100):
                self.subscribe(f"com.t{i}")
            await self.service.call("com.p")

        await self.connect()
        self.start(program())
        await self.expect(*[SUBSCRIBE] * 100, CALL)

    async def test_timeout_begins_when_earlier_subscriptions_are_answered(self) -> None:
        await self.connect()
        self.subscribe()
        calling = asyncio.create_task(self.service.call("com.p", timeout=0.01))
        subscribing, _ = await self.expect(SUBSCRIBE, CALL)
        await asyncio.wait([calling], timeout=0.05)
        self.assertFalse(calling.done())
        self.peer.send(SUBSCRIBED, subscribing, 5)
        with self.assertRaisesRegex(CallError, "wamp.error.timeout"):
            await soon(calling)

    async def test_call_in_the_first_moment_of_a_session_follows(self) -> None:
        async def program() -> None:
            while not self.service.session:
                await asyncio.sleep(0)
            await self.service.call("com.p")

        self.subscribe()
        self.start(program())
        await self.join()
        await self.expect(SUBSCRIBE, CALL)

    async def test_topic_that_was_just_left_is_subscribed_again_first(self) -> None:
        async def program() -> None:
            first.unsubscribe()
            self.subscribe()
            await self.service.call("com.p")

        first = self.subscribe()
        peer = await self.join()
        peer.send(SUBSCRIBED, (await peer.expect(SUBSCRIBE))[1], 5)
        await soon(self.service.ready())
        self.start(program())
        leaving, joining, _ = await self.expect(UNSUBSCRIBE, SUBSCRIBE, CALL)
        peer.send(EVENT, 5, 1, {}, ["old"])
        peer.send(UNSUBSCRIBED, leaving)
        peer.send(SUBSCRIBED, joining, 5)
        await self.expect_only("new")

    async def test_replacing_topics_never_exceeds_their_number(self) -> None:
        old = [self.subscribe(f"com.old{i}") for i in range(80)]
        peer = await self.join()
        for i, request in enumerate(await self.expect(*[SUBSCRIBE] * 80)):
            peer.send(SUBSCRIBED, request, i + 1)
        await soon(self.service.ready())
        for subscription in old:
            subscription.unsubscribe()
        for i in range(80):
            self.subscribe(f"com.new{i}")
        count = 80
        for _ in range(160):
            count += 1 if (await soon(peer.inbox.get()))[0] == SUBSCRIBE else -1
            self.assertLessEqual(count, 80)

    async def test_replacing_topics_right_after_their_answers_never_exceeds_their_number(self) -> None:
        async def program() -> None:
            old = self.subscribe("com.old")
            await self.service.call("com.p")
            old.unsubscribe()
            self.subscribe("com.new")
            await self.service.call("com.p")

        await self.connect()
        self.subscribe("com.unanswered")
        await self.expect(SUBSCRIBE)
        self.start(program())
        subscribing, calling = await self.expect(SUBSCRIBE, CALL)
        self.peer.send(SUBSCRIBED, subscribing, 5)
        self.peer.send(RESULT, calling, {})
        await self.expect(UNSUBSCRIBE, SUBSCRIBE, CALL)

    async def test_topics_that_are_left_during_a_round_trip_are_never_requested(self) -> None:
        await self.connect()
        self.subscribe("com.unanswered")
        await self.expect(SUBSCRIBE)
        for i in range(100):
            passing = self.subscribe(f"com.t{i}")
            await asyncio.sleep(0)
            passing.unsubscribe()
        self.subscribe("com.last")
        self.start(self.service.call("com.p"))
        self.assertEqual((await self.peer.expect(SUBSCRIBE))[3], "com.last")
        await self.expect(CALL)

    async def test_returning_to_a_replaced_topic_before_its_answer_loses_no_event(self) -> None:
        first = self.subscribe()
        peer = await self.join()
        peer.send(SUBSCRIBED, (await peer.expect(SUBSCRIBE))[1], 5)
        await soon(self.service.ready())
        first.unsubscribe()
        self.subscribe("com.other")
        leaving, other = await self.expect(UNSUBSCRIBE, SUBSCRIBE)
        self.subscribe()
        self.start(self.service.call("com.p"))
        joining, _ = await self.expect(SUBSCRIBE, CALL)
        peer.send(UNSUBSCRIBED, leaving)
        peer.send(SUBSCRIBED, other, 6)
        peer.send(SUBSCRIBED, joining, 5)
        await soon(self.service.ready())
        await self.expect_only("new")

    async def test_topic_whose_unsubscribe_is_open_is_subscribed_again_first(self) -> None:
        async def program() -> None:
            self.subscribe()
            await self.service.call("com.p")

        first = self.subscribe()
        peer = await self.join()
        peer.send(SUBSCRIBED, (await peer.expect(SUBSCRIBE))[1], 5)
        await soon(self.service.ready())
        first.unsubscribe()
        [leaving] = await self.expect(UNSUBSCRIBE)
        self.start(program())
        joining, _ = await self.expect(SUBSCRIBE, CALL)
        peer.send(UNSUBSCRIBED, leaving)
        peer.send(SUBSCRIBED, joining, 5)
        await self.expect_only("new")

    async def test_leaving_and_returning_within_a_round_trip_loses_no_event(self) -> None:
        async def program() -> None:
            left.unsubscribe()
            self.subscribe()
            await self.service.call("com.p")

        await self.connect()
        left = self.subscribe()
        [first] = await self.expect(SUBSCRIBE)
        self.start(program())
        second, _ = await self.expect(SUBSCRIBE, CALL)
        self.peer.send(SUBSCRIBED, first, 5)
        self.peer.send(EVENT, 5, 1, {}, ["old"])
        self.peer.send(SUBSCRIBED, second, 5)
        await self.expect_only("new")

    async def options_after_returning(self, resume: bool | str) -> Any:
        """Replaces a handler whose SUBSCRIBE is open, and returns the options of the subscription that follows."""
        await self.connect()
        left = self.subscribe()
        [request] = await self.expect(SUBSCRIBE)
        left.unsubscribe()
        self.subscribe(resume=resume)
        self.peer.send(SUBSCRIBED, request, 5)
        self.peer.send(UNSUBSCRIBED, (await self.peer.expect(UNSUBSCRIBE))[1])
        return (await self.peer.expect(SUBSCRIBE))[2]

    async def test_returning_with_a_saved_position_gets_a_new_subscription(self) -> None:
        self.assertEqual(await self.options_after_returning("saved"), {"_position": "saved", "_subscriber": ANY})

    async def test_returning_with_resume_gets_a_new_subscription(self) -> None:
        self.assertEqual(await self.options_after_returning(True), {"_position": "", "_subscriber": ANY})

    async def test_handlers_that_are_added_together_share_a_subscribe_with_all_their_options(self) -> None:
        async def program() -> None:
            self.subscribe()
            self.subscribe(resume=True)
            self.subscribe(retained=True)
            await self.service.call("com.p")

        await self.connect()
        self.start(program())
        options = (await self.peer.expect(SUBSCRIBE))[2]
        self.assertEqual(options, {"_position": "", "_subscriber": ANY, "get_retained": True})
        await self.expect(CALL)

    async def test_unsubscribing_before_the_answer_leaves_no_subscription(self) -> None:
        await self.connect()
        left = self.subscribe()
        [request] = await self.expect(SUBSCRIBE)
        left.unsubscribe()
        self.peer.send(SUBSCRIBED, request, 5)
        self.assertEqual((await self.peer.expect(UNSUBSCRIBE))[2], 5)

    async def test_refusal_of_the_first_request_is_reported(self) -> None:
        errors: asyncio.Queue[Any] = asyncio.Queue()

        async def on_refused(error: Any) -> None:
            errors.put_nowait(error.error)

        await self.connect()
        self.subscribe(on_refused=on_refused)
        self.peer.send(ERROR, SUBSCRIBE, (await self.peer.expect(SUBSCRIBE))[1], {}, "wamp.error.not_authorized")
        self.assertEqual(await soon(errors.get()), "wamp.error.not_authorized")
