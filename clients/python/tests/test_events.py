import asyncio
from contextvars import ContextVar
from typing import Any

from wamp_service import CallError, Lease, PublishOptions

from .router import (
    ERROR,
    EVENT,
    PUBLISH,
    PUBLISHED,
    SUBSCRIBE,
    SUBSCRIBED,
    UNSUBSCRIBE,
    UNSUBSCRIBED,
    Peer,
    RouterTest,
    soon,
)
from .test_jobs import grant


async def accept(peer: Peer) -> Any:
    """Accepts the next SUBSCRIBE with the subscription ID 5, and returns its options."""
    subscribe = await peer.expect(SUBSCRIBE)
    peer.send(SUBSCRIBED, subscribe[1], 5)
    return subscribe[2]


class SubscriptionsTest(RouterTest):
    async def test_event_in_a_backlog_does_not_see_the_variables_of_an_earlier_one(self) -> None:
        user: ContextVar[object] = ContextVar("user", default="nobody")
        level: ContextVar[object] = ContextVar("level")
        level.set(1)
        changes: list[Any] = [(user, "ann"), (user, None), (level, True), None, None]
        seen = []
        tasks = []

        @self.service.subscribe("com.t")
        async def handler(index: int) -> None:
            seen.append(f"{index} {user.get()} {level.get()}")
            tasks.append(asyncio.current_task())
            if changes[index]:
                ContextVar.set(*changes[index])

        peer = await self.join()
        await accept(peer)
        for index in range(5):
            peer.send(EVENT, 5, 1, {}, [index])
        await self.until(lambda: len(seen) == 5)
        self.assertEqual(seen, [f"{index} nobody 1" for index in range(5)])
        self.assertIs(tasks[3], tasks[4], "an event that sets nothing must not cost a task")

    async def test_late_subscription_survives_a_reconnect_and_ends_with_its_last_handler(self) -> None:
        got: list[object] = []

        async def change(items: list[str]) -> None:
            items.append("changed")
            got.append(items)

        peer = await self.join()
        await soon(self.service.ready())
        first = self.service.subscribe("com.t")
        self.assertIs(first(change), change)
        ready = asyncio.create_task(self.service.ready())
        subscribe = await peer.expect(SUBSCRIBE)
        self.assertFalse(ready.done())
        peer.send(SUBSCRIBED, subscribe[1], 5)
        await soon(ready)
        second = self.service.subscribe("com.t")
        await asyncio.to_thread(second, change)
        peer.drop()
        peer = await self.join()
        await accept(peer)
        peer.send(EVENT, 5, 1, {}, [["a"]])
        await self.until(lambda: len(got) == 2)
        first.unsubscribe()
        peer.send(EVENT, 5, 2, {}, [["b"]])
        await self.until(lambda: len(got) == 3)
        second.unsubscribe()
        second.unsubscribe()
        unsubscribe = await peer.expect(UNSUBSCRIBE)
        self.service.subscribe("com.t")(change)
        peer.send(EVENT, 5, 3, {}, [["under way"]])
        peer.send(UNSUBSCRIBED, unsubscribe[1])
        await accept(peer)
        peer.send(EVENT, 5, 4, {}, [["c"]])
        await self.until(lambda: len(got) == 4)
        self.assertEqual(got, [[name, "changed"] for name in "aabc"])

    async def test_subscription_that_ends_before_its_answer_is_undone(self) -> None:
        subscription = self.service.subscribe("com.t")
        subscription(print)
        peer = await self.join()
        subscribe = await peer.expect(SUBSCRIBE)
        subscription.unsubscribe()
        peer.send(SUBSCRIBED, subscribe[1], 5)
        self.assertEqual((await peer.expect(UNSUBSCRIBE))[2], 5)

    async def test_retained_event_reaches_only_the_handler_that_has_asked(self) -> None:
        plain: list[str] = []
        asking: list[str] = []
        self.service.subscribe("com.t")(plain.append)
        peer = await self.join()
        options = await accept(peer)
        self.assertNotIn("get_retained", options)
        self.service.subscribe("com.t", retained=True)(asking.append)
        self.assertEqual(await accept(peer), {**options, "get_retained": True})
        peer.send(EVENT, 5, 1, {"retained": True}, ["old"])
        peer.send(EVENT, 5, 2, {}, ["new"])
        await self.until(lambda: "new" in plain and "new" in asking)
        self.assertEqual((plain, asking), (["new"], ["old", "new"]))

    async def test_saved_position_is_not_shared(self) -> None:
        self.service.subscribe("com.a", resume="saved")(print)
        self.service.subscribe("com.b")(print)
        for topic, resume in ("com.a", True), ("com.b", "saved"):
            with self.assertRaisesRegex(ValueError, "saved position"):
                self.service.subscribe(topic, resume=resume)(print)


class PublishTest(RouterTest):
    async def published(self, *args: Any, **kwargs: Any) -> list[Any]:
        publishing = asyncio.create_task(self.service.publish("com.t", *args, **kwargs))
        publish = await self.peer.expect(PUBLISH)
        self.peer.send(PUBLISHED, publish[1], 1)
        await soon(publishing)
        return [publish[2], *publish[4:]]

    async def test_options_are_known_by_their_type(self) -> None:
        await self.join()
        options = PublishOptions(retain=True, exclude_me=False, eligible_authid=[], exclude=(7,))
        sent = {"acknowledge": True, "retain": True, "exclude_me": False, "eligible_authid": [], "exclude": [7]}
        self.assertEqual(await self.published(1, options=options), [sent, [1]])
        self.assertEqual(await self.published(1, options, options="data"), [sent, [1], {"options": "data"}])
        with self.assertRaisesRegex(TypeError, "eligible_authid: 'ann' is not a list"):
            PublishOptions(eligible_authid="ann")


class ReadingTest(RouterTest):
    async def read(self, resume: str | None) -> tuple[Peer, Peer]:
        """Starts a job that reads a topic, and returns the peers of the service and of the reader."""
        self.got: list[object] = []
        self.service.procedure("com.p")(print)

        @self.service.job
        async def job(_: Lease) -> None:
            events = self.service.events(
                "com.t", resume=resume, on_gap=lambda: self.got.append("gap"), on_position=self.got.append
            )
            try:
                async for event in events:
                    self.got.append((event.position, *event.args))
            except CallError as error:
                self.got.append(error.error)
            self.got.append("end")

        main = await self.join()
        self.addCleanup(main.drop)
        await main.accept_registration()
        await grant(main)
        return main, await self.welcome()

    async def asyncTearDown(self) -> None:
        self.server.close()
        if self.service.session:
            self.service.session.protocol.drop()
        await super().asyncTearDown()

    async def test_job_reads_from_its_position_through_a_reconnect_until_it_has_to_return(self) -> None:
        main, peer = await self.read("a")
        self.assertEqual(await accept(peer), {"_position": "a"})
        peer.send(EVENT, 5, 1, {"_position": "a", "_notice": "start"})
        peer.send(EVENT, 5, 2, {"_position": "b"}, [1])
        await self.until(lambda: self.got)
        peer.drop()
        peer = await self.welcome()
        self.assertEqual(await accept(peer), {"_position": "b"})
        peer.send(EVENT, 5, 3, {"_position": "c", "_notice": "gap"})
        await self.until(lambda: "c" in self.got)
        await grant(main, release=True)
        await self.until(lambda: "end" in self.got)
        self.assertEqual(self.got, [("b", 1), "gap", "c", "end"])

    async def test_topic_without_a_history_begins_with_a_gap(self) -> None:
        _, peer = await self.read(None)
        await accept(peer)
        for number in 1, 2:
            peer.send(EVENT, 5, 1, {}, [number])
        await self.until(lambda: len(self.got) == 3)
        self.assertEqual(self.got, ["gap", ("", 1), ("", 2)])

    async def test_refusal_is_raised_in_the_job(self) -> None:
        _, peer = await self.read(None)
        peer.send(ERROR, SUBSCRIBE, (await peer.expect(SUBSCRIBE))[1], {}, "wamp.error.not_authorized")
        await self.until(lambda: "end" in self.got)
        self.assertEqual(self.got[0], "wamp.error.not_authorized")

    async def test_only_a_job_can_read(self) -> None:
        with self.assertRaisesRegex(RuntimeError, "only in a job"):
            self.service.events("com.t")
