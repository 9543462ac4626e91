"""Tests how the package uses the features and limits that a router announces in WELCOME."""

import asyncio
from typing import Any

from wamp_service import CallError, Lease

from .router import (
    CALL,
    ERROR,
    GOODBYE,
    INVOCATION,
    PUBLISH,
    PUBLISHED,
    REGISTER,
    RESULT,
    UNREGISTER,
    YIELD,
    RouterTest,
    soon,
)
from .test_jobs import LEASE, RELEASE, grant

LEAVES = {"dealer": {"features": {"service_leave": True}}, "broker": {}}


class RoutersTest(RouterTest):
    async def test_announced_size_limit_fails_only_the_large_answer(self) -> None:
        self.service.procedure("com.p")(lambda size: "x" * size)
        peer = await self.join(x_max_message_size=1000)
        await peer.accept_registration()
        peer.send(INVOCATION, 1, 1, {}, [1000])
        self.assertEqual((await peer.expect(ERROR))[4], "wamp.error.payload_size_exceeded")
        peer.send(INVOCATION, 2, 1, {}, [900])
        await peer.expect(YIELD)

    async def test_publications_that_a_drain_has_held_are_repeated_in_order(self) -> None:
        peer = await self.join(x_drains_publications=True)
        publishing = [asyncio.create_task(self.service.publish("com.t", i)) for i in range(3)]
        for _ in publishing:
            await peer.expect(PUBLISH)
        peer.send(GOODBYE, {}, "wamp.close.drained")
        await self.until(lambda: not self.service.session)
        publishing.append(asyncio.create_task(self.service.publish("com.t", 3)))
        peer = await self.join()
        for i in range(4):
            publish = await peer.expect(PUBLISH)
            self.assertEqual(publish[4], [i])
            peer.send(PUBLISHED, publish[1], 1)
        await soon(asyncio.gather(*publishing))
        self.assertTrue(peer.inbox.empty())

    async def test_requests_behind_the_last_executed_one_are_repeated(self) -> None:
        peer = await self.join()
        await soon(self.service.ready())
        requests = [self.service.call("com.lost"), self.service.call("com.held"), self.service.publish("com.t")]
        results = asyncio.gather(*requests, return_exceptions=True)
        last = (await peer.expect_call("com.lost"))[1]
        await peer.expect_call("com.held")
        await peer.expect(PUBLISH)
        peer.send(GOODBYE, {"x_last_request": last}, "wamp.close.system_shutdown")
        peer = await self.join()
        for _ in range(2):
            repeat = await soon(peer.inbox.get())
            peer.send(*([RESULT, repeat[1], {}, [repeat[3]]] if repeat[0] == CALL else [PUBLISHED, repeat[1], 1]))
        lost, *others = await soon(results)
        assert isinstance(lost, CallError)
        self.assertEqual((lost.not_executed, others), (False, ["com.held", None]))

    async def test_marked_timeout_was_not_executed_and_is_not_repeated(self) -> None:
        for marks in True, False:
            peer = await self.join(x_marks_timeouts=marks)
            call = asyncio.create_task(self.service.call("com.p", timeout=600))
            peer.send(
                ERROR, CALL, (await peer.expect(CALL))[1], {}, "wamp.error.timeout", [], {"refused_by_router": True}
            )
            with self.assertRaises(CallError) as raised:
                await soon(call)
            self.assertEqual(raised.exception.not_executed, marks)
            peer.drop()

    async def test_job_runs_under_the_first_procedure_with_a_lease(self) -> None:
        leases: list[Lease] = []
        for uri in "com.taken", "com.unlisted", "com.listed":
            self.service.procedure(uri)(print)

        @self.service.job
        async def job(lease: Lease) -> None:
            leases.append(lease)
            await lease.sleep()

        peer = await self.join()
        no_lease = {"x_no_lease": True}
        peer.send(ERROR, REGISTER, (await peer.expect(REGISTER))[1], no_lease, "wamp.error.procedure_already_exists")
        await peer.accept_registration(1)
        await peer.accept_registration(2)

        async def next_request() -> list[Any]:
            while True:
                request = await soon(peer.inbox.get())
                if request[0] == CALL:  # skip the retries of the refused registration
                    return request

        request = await next_request()
        self.assertEqual(request[4], ["com.unlisted"])
        peer.send(ERROR, CALL, request[1], {}, "wamp.error.invalid_argument")
        request = await next_request()
        self.assertEqual(request[4], ["com.listed"])
        peer.send(RESULT, request[1], {}, [{"held": True, "term": 1, "release": False, "duration": 600_000}])
        await self.until(lambda: leases)
        self.assertNotRegex("".join(self.log), "no lease|no job runs")

    async def test_stop_ends_the_job_and_serves_until_it_has_handed_over(self) -> None:
        @self.service.procedure("com.p")
        async def handler() -> Any:
            return await self.service.call("com.p")

        @self.service.job
        async def job(lease: Lease) -> None:
            await lease.sleep()

        peer = await self.join(roles=LEAVES)
        await peer.accept_registration()
        await grant(peer)
        await peer.expect_call(LEASE)
        stopping = asyncio.create_task(self.service.stop())
        peer.send(RESULT, (await peer.expect_call(RELEASE))[1], {})
        leave = await peer.expect_call("wamp.service.leave")
        self.assertEqual(leave[2], {})
        peer.send(INVOCATION, 1, 1, {})
        peer.send(RESULT, (await peer.expect_call("com.p"))[1], {}, [7])
        self.assertEqual((await peer.expect(YIELD))[3], [7])
        peer.send(ERROR, CALL, leave[1], {}, "wamp.error.unavailable")
        await peer.expect(UNREGISTER)
        peer.drop()
        await soon(stopping)
