import asyncio
from typing import Any

from .router import CALL, EVENT, RESULT, SUBSCRIBE, SUBSCRIBED, RouterTest, soon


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
        peer.send(RESULT, (await peer.expect(CALL))[1], {})  # no UNSUBSCRIBE comes before it
        await soon(requests)
        peer.send(EVENT, 5, 1, {})
        await self.until(lambda: heard)
        self.assertEqual(heard, ["package"])

    async def test_unregistering_through_autobahn_keeps_the_procedure_of_the_package(self) -> None:
        self.service.procedure("com.p", invoke="roundrobin")(print)
        peer = await self.join()
        await peer.accept_registration(5)
        session: Any = self.service.session
        registering = session.register(print, "com.p")
        await peer.accept_registration(5)

        requests = asyncio.gather((await soon(registering)).unregister(), self.service.call("com.p"))
        peer.send(RESULT, (await peer.expect(CALL))[1], {})  # no UNREGISTER comes before it
        await soon(requests)
