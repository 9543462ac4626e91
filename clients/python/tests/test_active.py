import asyncio
import unittest

from wamp_service import CallError, Service
from wamp_service.testing import TestClient

from .router import ERROR, EVENT, INVOCATION, REGISTER, REGISTERED, YIELD, RouterTest, soon


class ActiveTest(RouterTest):
    async def connect(self, *uris: str) -> list[int]:
        """Returns the request ids of the REGISTERs, which have no answer yet."""
        for uri in uris:
            self.service.procedure(uri)(self.read_active)
        await self.join(x_reports_activity=True)
        requests = [await self.peer.expect(REGISTER) for _ in uris]
        options = {"x_invoke_as_declared": True, "x_report_activity": True}
        self.assertEqual([request[2] for request in requests], [options] * len(uris))
        return [request[1] for request in requests]

    async def read_active(self) -> bool:
        return self.service.active

    def notify(self, uri: str, state: str) -> None:
        details = {"topic": "wamp.session.on_activity", "procedure": uri, "match": "exact", "state": state}
        self.peer.send(EVENT, 1 << 53, 1, details)

    async def test_first_read_is_true_and_follows_the_router(self) -> None:
        self.assertFalse(self.service.active)
        [request] = await self.connect("com.p")
        self.notify("com.p", "active")
        self.peer.send(REGISTERED, request, 1)
        self.peer.send(INVOCATION, 1, 1, {})
        self.assertEqual((await self.peer.expect(YIELD))[3], [True])
        for state in "standby", "active", "unregistered", "active":
            self.notify("com.p", state)
            await soon(self.service.wait_active(state == "active"))
        self.peer.drop()
        await soon(self.service.wait_active(False))

    async def test_first_procedure_that_may_have_an_election_decides(self) -> None:
        plain, forbidden, refused, elected = await self.connect("com.plain", "com.forbidden", "com.refused", "com.p")
        self.peer.send(REGISTERED, plain, 1)
        self.peer.send(ERROR, REGISTER, forbidden, {"x_no_lease": True}, "wamp.error.not_authorized")
        self.peer.send(ERROR, REGISTER, refused, {}, "wamp.error.procedure_already_exists")
        self.notify("com.p", "active")
        self.peer.send(REGISTERED, elected, 2)
        retries = {request[3]: request[1] for request in [await self.peer.expect(REGISTER) for _ in range(2)]}
        self.assertFalse(self.service.active)
        self.peer.send(REGISTERED, retries["com.refused"], 3)
        await soon(self.service.wait_active())

    async def test_without_an_election_the_error_says_what_to_declare(self) -> None:
        [request] = await self.connect("com.p")
        waiting = asyncio.create_task(self.service.wait_active())
        self.peer.send(REGISTERED, request, 1)
        with self.assertRaisesRegex(RuntimeError, "declare a procedure of this Service in a WampService"):
            await soon(waiting)

    async def test_router_without_notices_is_an_error(self) -> None:
        self.service.procedure("com.p")(self.read_active)
        await self.service.start()
        waiting = asyncio.create_task(self.service.wait_active())
        await self.welcome()
        self.assertEqual((await self.peer.expect(REGISTER))[2], {"x_invoke_as_declared": True})
        with self.assertRaisesRegex(RuntimeError, "0.16.0 or later"):
            await soon(waiting)

    async def test_stop_ends_the_wait(self) -> None:
        await self.connect("com.p")
        waiting = asyncio.create_task(self.service.wait_active())
        self.peer.drop()
        await soon(self.service.stop())
        with self.assertRaisesRegex(CallError, "wamp.error.canceled"):
            await soon(waiting)


class TestClientTest(unittest.IsolatedAsyncioTestCase):
    async def test_client_sets_active(self) -> None:
        service = Service("ws://unused")
        service.procedure("com.p")(lambda: service.active)
        async with TestClient(service) as client:
            self.assertTrue(await client.call("com.p"))
            waiting = asyncio.create_task(service.wait_active(False))
            await asyncio.sleep(0)
            client.active = False
            self.assertFalse(service.active)
            await soon(waiting)

    async def test_service_without_procedures_has_no_election(self) -> None:
        service = Service("ws://unused")
        async with TestClient(service):
            with self.assertRaisesRegex(RuntimeError, "needs an election"):
                _ = service.active
