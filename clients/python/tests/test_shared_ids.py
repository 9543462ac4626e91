import asyncio
from typing import Any

from wamp_service import ApplicationError

from .router import CALL, ERROR, EVENT, RESULT, SUBSCRIBE, SUBSCRIBED, UNSUBSCRIBE, UNSUBSCRIBED, RouterTest, soon


class SharedIdsTest(RouterTest):
    async def test_unsubscribing_through_autobahn_keeps_the_handler_of_the_package(self) -> None:
        heard: list[str] = []
        self.service.subscribe("com.news")(lambda: heard.append("package"))
        peer = await self.join()
        peer.send(SUBSCRIBED, (await peer.expect(SUBSCRIBE))[1], 5)
        session: Any = self.service.session
        subscribing = session.subscribe(lambda: heard.append("Autobahn"), "com.news")
        peer.send(SUBSCRIBED, (await peer.expect(SUBSCRIBE))[1], 5)

        requests = asyncio.gather((await soon(subscribing)).unsubscribe(), self.service.call("com.p"))
        peer.send(RESULT, (await peer.expect(CALL))[1], {})  # this fails if the service has sent UNSUBSCRIBE
        await soon(requests)
        peer.send(EVENT, 5, 1, {})
        await self.until(lambda: heard)
        self.assertEqual(heard, ["package"])

    async def expect_no_message(self) -> None:
        """Makes two round trips, and fails if the service sends anything else meanwhile."""
        for _ in range(2):
            calling = asyncio.ensure_future(self.service.call("com.p"))
            self.peer.send(RESULT, (await self.peer.expect(CALL))[1], {})
            await soon(calling)

    async def unsubscribe_while_autobahn_subscribes(self) -> tuple[int, Any]:
        """Returns the request id and the future of Autobahn's unanswered SUBSCRIBE."""
        news = self.service.subscribe("com.news")
        news(print)
        peer = await self.join()
        peer.send(SUBSCRIBED, (await peer.expect(SUBSCRIBE))[1], 5)
        await soon(self.service.ready())
        session: Any = self.service.session
        subscribing = session.subscribe(print, "com.news")
        news.unsubscribe()
        request = (await peer.expect(SUBSCRIBE))[1]
        await self.expect_no_message()
        return request, subscribing

    async def test_package_keeps_a_subscription_that_autobahn_has_requested(self) -> None:
        request, subscribing = await self.unsubscribe_while_autobahn_subscribes()
        self.peer.send(SUBSCRIBED, request, 5)
        subscription = await soon(subscribing)
        await self.expect_no_message()
        unsubscribing = subscription.unsubscribe()
        self.peer.send(UNSUBSCRIBED, (await self.peer.expect(UNSUBSCRIBE))[1])
        await soon(unsubscribing)

    async def test_package_unsubscribes_when_autobahn_is_refused(self) -> None:
        request, subscribing = await self.unsubscribe_while_autobahn_subscribes()
        self.peer.send(ERROR, SUBSCRIBE, request, {}, "wamp.error.not_authorized")
        with self.assertRaisesRegex(ApplicationError, "not_authorized"):
            await soon(subscribing)
        self.assertEqual((await self.peer.expect(UNSUBSCRIBE))[2], 5)

    async def test_package_subscribes_again_if_autobahn_ends_its_new_subscription(self) -> None:
        heard: list[str] = []
        peer = await self.join()
        await soon(self.service.ready())
        session: Any = self.service.session
        subscribing = session.subscribe(print, "com.news")
        peer.send(SUBSCRIBED, (await peer.expect(SUBSCRIBE))[1], 5)
        subscription = await soon(subscribing)

        self.service.subscribe("com.news")(lambda: heard.append("package"))
        first = await peer.expect(SUBSCRIBE)
        subscription.unsubscribe()
        peer.send(SUBSCRIBED, first[1], 5)
        peer.send(UNSUBSCRIBED, (await peer.expect(UNSUBSCRIBE))[1])
        peer.send(SUBSCRIBED, (await peer.expect(SUBSCRIBE))[1], 5)
        peer.send(EVENT, 5, 1, {})
        await self.until(lambda: heard)
        await self.expect_no_message()

    async def test_unregistering_through_autobahn_keeps_the_procedure_of_the_package(self) -> None:
        self.service.procedure("com.p", invoke="roundrobin")(print)
        peer = await self.join()
        await peer.accept_registration(5)
        session: Any = self.service.session
        registering = session.register(print, "com.p")
        await peer.accept_registration(5)

        requests = asyncio.gather((await soon(registering)).unregister(), self.service.call("com.p"))
        peer.send(RESULT, (await peer.expect(CALL))[1], {})  # this fails if the service has sent UNREGISTER
        await soon(requests)
