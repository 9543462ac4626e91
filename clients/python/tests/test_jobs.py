import asyncio
import threading
from collections.abc import AsyncIterator

from wamp_service import Lease

from .router import CALL, ERROR, INVOCATION, REGISTER, REGISTERED, RESULT, UNREGISTER, YIELD, Peer, RouterTest, soon

LEASE = "wamp.service.lease"
RELEASE = "wamp.service.release"


async def grant(peer: Peer, term: int = 1, held: bool = True, release: bool = False) -> None:
    answer = {"held": held, "term": term, "release": release, "duration": 600_000}
    peer.send(RESULT, (await peer.expect_call(LEASE))[1], {}, [answer])


class JobsTest(RouterTest):
    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        self.service.procedure("com.p")(lambda: 1)
        self.leases: list[Lease] = []

    async def hold(self) -> Peer:
        """Grants the lease, and waits for the first job to start."""
        peer = await self.join()
        await peer.accept_registration()
        await grant(peer)
        await self.until(lambda: self.leases)
        return peer

    async def wait_forever(self, lease: Lease) -> None:
        self.leases.append(lease)
        await asyncio.Event().wait()

    async def test_stream_waits_until_the_router_has_read_it(self) -> None:
        produced = 0

        @self.service.procedure("com.q")
        async def download() -> AsyncIterator[str]:
            nonlocal produced
            while True:
                produced += 1
                yield "x" * (1 << 19)

        self.service.job(self.wait_forever)
        peer = await self.join()
        await peer.accept_registration(1)
        await peer.accept_registration(2)
        await grant(peer)
        pings: list[bytes] = []
        peer.onPing = pings.append  # record pings without answering them
        peer.send(INVOCATION, 1, 2, {"receive_progress": True})
        await self.until(lambda: b"read" in pings)
        await asyncio.sleep(0.2)
        self.assertLess(produced, 20)

    async def test_lease_is_requested_when_everything_is_registered(self) -> None:
        self.service.procedure("com.q")(lambda: 2)
        self.service.job(self.wait_forever)
        peer = await self.join()
        await peer.accept_registration(1)
        peer.send(ERROR, REGISTER, (await peer.expect(REGISTER))[1], {}, "wamp.error.unavailable")
        peer.send(REGISTERED, (await peer.expect(REGISTER))[1], 2)
        self.assertEqual((await peer.expect_call(LEASE))[4], ["com.p"])

    async def refuse_first(self, details: dict[str, bool]) -> Peer:
        """Refuses the registration of com.p, and accepts that of com.q."""
        self.service.procedure("com.q")(lambda: 2)
        self.service.job(self.wait_forever)
        peer = await self.join()
        peer.send(ERROR, REGISTER, (await peer.expect(REGISTER))[1], details, "wamp.error.procedure_already_exists")
        await peer.accept_registration(2)
        return peer

    async def test_job_waits_for_a_refused_procedure_that_may_have_a_lease(self) -> None:
        peer = await self.refuse_first({})
        await peer.accept_registration(1)  # this fails if the service requests the lease of com.q first
        self.assertEqual((await peer.expect_call(LEASE))[4], ["com.p"])

    async def test_refused_procedure_without_a_lease_is_passed_over(self) -> None:
        peer = await self.refuse_first({"x_no_lease": True})
        self.assertEqual((await peer.expect_call(LEASE))[4], ["com.q"])

    async def test_registered_procedure_is_passed_over_only_if_it_has_no_lease(self) -> None:
        self.service.procedure("com.q")(lambda: 2)
        self.service.job(self.wait_forever)
        peer = await self.join()
        await peer.accept_registration(1)
        await peer.accept_registration(2)
        for error in "no_such_registration", "invalid_argument":
            request = await peer.expect_call(LEASE)
            self.assertEqual(request[4], ["com.p"])
            peer.send(ERROR, CALL, request[1], {}, "wamp.error." + error)
        self.assertEqual((await peer.expect_call(LEASE))[4], ["com.q"])

    async def test_job_is_canceled_when_the_term_changes(self) -> None:
        self.service.job(self.wait_forever)
        peer = await self.hold()
        await grant(peer, term=2)
        peer.send(RESULT, (await peer.expect_call(RELEASE))[1], {})
        self.assertTrue(self.leases[0].lost)
        await grant(peer, term=2)
        await self.until(lambda: len(self.leases) == 2)
        self.assertEqual(self.leases[1].term, 2)

    async def test_log_says_how_each_lease_ended(self) -> None:
        @self.service.job
        async def job(lease: Lease) -> None:
            self.leases.append(lease)
            await lease.sleep()

        with self.assertLogs("wamp_service", "INFO") as logs:
            peer = await self.hold()
            await grant(peer, release=True)  # ask the service to release the lease, as a switchover does
            await peer.expect_call(LEASE)
            peer.send(RESULT, (await peer.expect_call(RELEASE))[1], {})
            await grant(peer, term=2)
            await grant(peer, term=2, held=False)
            await peer.expect_call(RELEASE)
        lines = [record.getMessage() for record in logs.records]
        endings = [line for line in lines if line.startswith("lease of term")]
        self.assertEqual(endings, ["lease of term 1 released", "lease of term 2 lost"])

    async def test_failed_job_is_retried_while_another_keeps_the_lease(self) -> None:
        async def failing(lease: Lease) -> None:
            self.leases.append(lease)
            raise asyncio.CancelledError  # as if the job had awaited a canceled task

        self.service.job(failing)
        self.service.job(self.wait_forever)
        peer = await self.hold()
        await self.until(lambda: len(self.leases) >= 3)
        await peer.expect_call(LEASE)
        self.assertTrue(peer.inbox.empty())
        self.assertIn("job failing failed", "".join(self.log))

    async def test_failed_job_releases_the_lease(self) -> None:
        @self.service.job
        async def failing(lease: Lease) -> None:
            self.leases.append(lease)
            raise TimeoutError

        peer = await self.hold()
        await peer.expect_call(LEASE)
        await peer.expect_call(RELEASE)

    async def test_job_in_a_thread_never_runs_twice(self) -> None:
        proceed = threading.Event()

        @self.service.job
        def job(lease: Lease) -> None:
            self.leases.append(lease)
            proceed.wait(60)

        (await self.hold()).drop()
        peer = await self.join()
        await peer.accept_registration()
        peer.send(INVOCATION, 1, 1, {})
        await peer.expect(YIELD)  # this fails if the service requests the lease first
        self.assertTrue(self.leases[0].lost)
        proceed.set()
        await peer.expect_call(LEASE)

    async def test_stop_renews_until_the_job_has_returned_and_releases_before_it_unregisters(self) -> None:
        proceed = asyncio.Event()

        @self.service.job
        async def job(lease: Lease) -> None:
            self.leases.append(lease)
            await proceed.wait()

        peer = await self.hold()
        stopping = asyncio.create_task(self.service.stop())
        await self.until(lambda: self.leases[0].finishing)
        await grant(peer)
        await peer.expect_call(LEASE)
        self.assertFalse(self.leases[0].lost)
        proceed.set()
        peer.send(RESULT, (await peer.expect_call(RELEASE))[1], {})
        await peer.expect(UNREGISTER)
        peer.drop()
        await soon(stopping)

    async def test_standby_stops_without_an_answer_to_its_request(self) -> None:
        self.service.job(self.wait_forever)
        peer = await self.join()
        await peer.accept_registration()
        await peer.expect_call(LEASE)
        stopping = asyncio.create_task(self.service.stop())
        peer.send(RESULT, (await peer.expect_call(RELEASE))[1], {})
        await peer.expect(UNREGISTER)
        peer.drop()
        await soon(stopping)

    async def test_refusal_is_logged_once(self) -> None:
        self.service.job(self.wait_forever)
        peer = await self.join()
        await peer.accept_registration()
        for _ in range(2):
            peer.send(ERROR, CALL, (await peer.expect_call(LEASE))[1], {}, "wamp.error.no_such_procedure")
        await peer.expect_call(LEASE)
        self.assertEqual("".join(self.log).count("no lease"), 1)
