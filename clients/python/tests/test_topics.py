from unittest import mock

from wamp_service._topics import Topic

from .router import SUBSCRIBE, SUBSCRIBED, UNSUBSCRIBE, UNSUBSCRIBED, RouterTest, soon

TOPICS = [f"com.t{i}" for i in range(1, 101)]


class ManyTopicsTest(RouterTest):
    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        for topic in TOPICS:
            self.service.subscribe(topic)(print)
        await self.join()
        await self.accept(*TOPICS)

    async def accept(self, *topics: str) -> None:
        """Accepts a SUBSCRIBE for each topic. The number in the topic's name becomes the subscription ID."""
        for topic in topics:
            _, request, _, uri = await self.peer.expect(SUBSCRIBE)
            self.assertEqual(uri, topic)
            self.peer.send(SUBSCRIBED, request, int(topic.removeprefix("com.t")))
        await soon(self.service.ready())

    async def test_subscription_visits_no_other_topic_and_leaves_nothing_behind(self) -> None:
        with mock.patch.object(Topic, "is_open", autospec=True, side_effect=Topic.is_open) as is_open:
            room = self.service.subscribe("com.t999")
            room(print)
            await self.accept("com.t999")
            room.unsubscribe()
            self.peer.send(UNSUBSCRIBED, (await self.peer.expect(UNSUBSCRIBE))[1])
            await self.until(lambda: len(self.service._wamp_service.run.subscriptions._topics) == len(TOPICS))
        self.assertEqual({call.args[0].uri for call in is_open.call_args_list}, {"com.t999"})

    async def test_unchanged_topics_return_after_a_revocation_and_a_reconnect(self) -> None:
        self.service.subscribe("com.t999")(print)
        request = (await self.peer.expect(SUBSCRIBE))[1]
        self.peer.send(UNSUBSCRIBED, 0, {"subscription": 7})
        self.peer.send(SUBSCRIBED, request, 999)
        await self.accept("com.t7")
        self.peer.send(UNSUBSCRIBED, 0, {"subscription": 8})
        await self.accept("com.t8")
        self.peer.drop()
        await self.join()
        await self.accept(*TOPICS, "com.t999")
