import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from typing import Any
from unittest import mock

from wamp_service import ApplicationError, CallError, CallOptions, Lease

from .router import (
    CALL,
    EVENT,
    GOODBYE,
    INVOCATION,
    RESULT,
    SUBSCRIBE,
    SUBSCRIBED,
    UNREGISTER,
    UNREGISTERED,
    UNSUBSCRIBE,
    UNSUBSCRIBED,
    YIELD,
    RouterTest,
    soon,
)
from .test_jobs import grant


class StopTest(RouterTest):
    async def answer_while_stopping(self, outer: Callable[[], Awaitable[Any]], *routed: tuple[str, Any]) -> Any:
        """Runs the handler outer in term 11, after a stop has unregistered both procedures, and returns its result.

        routed has the URI and the result of each call that the router must get meanwhile.
        """
        unregistered = asyncio.Event()

        @self.service.procedure("com.outer")
        async def handler() -> Any:
            await unregistered.wait()
            return await outer()

        peer = await self.join(x_addressed_calls=True)
        await peer.accept_registration(1)
        await peer.accept_registration(2)
        await soon(self.service.ready())
        peer.send(INVOCATION, 1, 2, {"_term": 11})
        stopping = asyncio.create_task(self.service.stop())
        for _ in range(2):
            peer.send(UNREGISTERED, (await peer.expect(UNREGISTER))[1])
        unregistered.set()
        for uri, result in routed:
            peer.send(RESULT, (await peer.expect_call(uri))[1], {}, [result])
        answer = await peer.expect(YIELD)
        await peer.expect(GOODBYE)
        peer.drop()
        await soon(stopping)
        return answer[3][0]

    async def test_own_procedure_runs_locally_in_the_term_of_the_outer_call(self) -> None:
        @self.service.procedure("com.inner")
        def inner(value: Any, depth: int) -> Any:
            if depth:
                return self.service.from_thread(self.service.call("com.inner", value, depth=0, transaction_hash="h"))
            return [type(value).__name__, self.service.term, self.service.invocation.transaction_hash]

        result = await self.answer_while_stopping(lambda: self.service.call("com.inner", (1, 2), depth=1))
        self.assertEqual(result, ["list", 11, "h"])

    async def test_addressed_call_never_runs_locally(self) -> None:
        self.service.procedure("com.inner")(lambda: "local")

        async def outer() -> list[Any]:
            one = await self.service.call("com.inner", CallOptions(instance="other"), timeout=600)
            [each] = await self.service.call_all("com.inner", timeout=600)
            return [one, each.result, await self.service.call("com.inner")]

        find = ("wamp.registration.find_callees", [{"session": 7, "instance": "other"}])
        result = await self.answer_while_stopping(outer, find, ("com.inner", "one"), find, ("com.inner", "all"))
        self.assertEqual(result, ["one", "all", "local"])

    async def test_local_call_fails_like_any_other(self) -> None:
        @self.service.procedure("com.inner")
        async def inner(kind: str) -> object:
            if kind == "own":
                raise ApplicationError("com.own")
            if kind == "crash":
                raise ValueError("handler broke")
            if kind == "hang":
                await asyncio.Event().wait()
            return object()

        async def outer() -> list[str]:
            errors = []
            for kind in ["own", "crash", "object", "hang"]:
                try:
                    await self.service.call("com.inner", kind, timeout=0.01 if kind == "hang" else 600)
                except CallError as error:
                    errors.append(error.error)
            return errors

        self.assertEqual(
            await self.answer_while_stopping(outer),
            ["com.own", "wamp.error.runtime_error", "wamp.error.invalid_payload", "wamp.error.timeout"],
        )

    async def test_own_procedure_streams_locally(self) -> None:
        @self.service.procedure("com.inner")
        async def inner() -> AsyncIterator[int]:
            yield 1
            yield self.service.term

        async def outer() -> list[int]:
            return [item async for item in self.service.stream("com.inner")]

        self.assertEqual(await self.answer_while_stopping(outer), [1, 11])

    async def test_own_procedure_is_called_through_the_router_before_the_stop(self) -> None:
        @self.service.procedure("com.p")
        async def handler() -> Any:
            return await self.service.call("com.p")

        peer = await self.join()
        await peer.accept_registration()
        peer.send(INVOCATION, 1, 1, {})
        peer.send(RESULT, (await peer.expect_call("com.p"))[1], {}, [7])
        self.assertEqual((await peer.expect(YIELD))[3], [7])

    async def test_stop_waits_for_an_open_stream(self) -> None:
        async def collect() -> list[int]:
            return [item async for item in self.service.stream("com.p")]

        peer = await self.join()
        items = asyncio.create_task(collect())
        request = (await peer.expect(CALL))[1]
        stopping = asyncio.create_task(self.service.stop())
        await asyncio.sleep(0.05)
        self.assertTrue(peer.inbox.empty())
        peer.send(RESULT, request, {"progress": True}, [1])
        peer.send(RESULT, request, {}, [2])
        self.assertEqual(await soon(items), [1, 2])
        await peer.expect(GOODBYE)
        peer.drop()
        await soon(stopping)

    async def test_stop_without_a_router_does_not_wait_for_the_timeout_of_a_call(self) -> None:
        await self.service.start()  # the router never answers HELLO
        call = asyncio.create_task(self.service.call("com.p", timeout=600))
        await asyncio.sleep(0)
        await soon(self.service.stop())
        with self.assertRaisesRegex(CallError, "not_connected: no"):
            await call

    async def test_stop_ends_while_a_test_has_replaced_sleep(self) -> None:
        await self.service.start()
        with mock.patch("asyncio.sleep", side_effect=[None] * 100) as sleep:
            await soon(self.service.stop())
        self.assertLess(sleep.call_count, 100)

    async def test_slow_stop_logs_the_handlers_that_it_waits_for(self) -> None:
        releases = {"call": asyncio.Event(), "event": asyncio.Event()}

        async def retire(kind: str) -> None:
            stopping = asyncio.create_task(self.service.stop())
            await releases[kind].wait()
            stopping.cancel()

        self.service.procedure("com.retire")(retire)
        self.service.subscribe("com.news")(retire)
        with mock.patch("wamp_service._run._STOP_CHECK", 0.001):
            peer = await self.join()
            peer.send(SUBSCRIBED, (await peer.expect(SUBSCRIBE))[1], 5)
            await peer.accept_registration()
            await soon(self.service.ready())
            peer.send(EVENT, 5, 1, {}, ["event"])
            await self.until(lambda: self.service.stopping)
            for request in 1, 2:
                peer.send(INVOCATION, request, 1, {}, ["call"])
            both = "still stopping: waiting for the handlers of com.news, com.retire"
            await self.until(lambda: both in self.log)
            await asyncio.sleep(0.02)  # give the service time to check its pending handlers again
            releases["event"].set()
            await self.until(lambda: "still stopping: waiting for the handlers of com.retire" in self.log)
            releases["call"].set()
        self.assertEqual(self.log.count(both), 1)

    async def test_slow_stop_logs_that_it_waits_for_a_job(self) -> None:
        release = asyncio.Event()

        async def job(_: Lease) -> None:
            stopping = asyncio.create_task(self.service.stop())
            await release.wait()
            stopping.cancel()

        self.service.procedure("com.p")(print)
        self.service.job(job)
        with mock.patch("wamp_service._run._STOP_CHECK", 0.001):
            peer = await self.join()
            await peer.accept_registration()
            await grant(peer)
            await self.until(lambda: "still stopping: waiting for the jobs" in self.log)
            release.set()

    async def stop_behind_events(self) -> tuple[list[int], asyncio.Event, "asyncio.Task[None]"]:
        """Stops a service whose handler waits in the first of four events. The last one follows the UNSUBSCRIBE."""
        handled: list[int] = []
        release = asyncio.Event()

        @self.service.subscribe("com.news")
        async def handle(number: int) -> None:
            await release.wait()
            handled.append(number)

        peer = await self.join()
        peer.send(SUBSCRIBED, (await peer.expect(SUBSCRIBE))[1], 5)
        await soon(self.service.ready())
        for number in range(3):
            peer.send(EVENT, 5, 1, {}, [number])
        stopping = asyncio.create_task(self.service.__aexit__(None, None, None))
        unsubscribe = await peer.expect(UNSUBSCRIBE)
        peer.send(EVENT, 5, 1, {}, [3])
        peer.send(UNSUBSCRIBED, unsubscribe[1])
        return handled, release, stopping

    async def test_stop_finishes_the_events_that_have_arrived_and_logs_late_additions(self) -> None:
        handled, release, stopping = await self.stop_behind_events()
        self.service.subscribe("com.late")(print)
        self.service.register("com.device", print)
        release.set()
        await self.peer.expect(GOODBYE)
        self.peer.drop()
        await soon(stopping)
        self.assertEqual(handled, [0, 1, 2, 3])
        subjects = ["not subscribing to com.late", "not registering com.device"]
        self.assertEqual(self.log, [f"{subject}: the service is stopping" for subject in subjects])

    @mock.patch("wamp_service._run._EVENT_GRACE", 0)
    async def test_events_that_remain_after_the_grace_are_reported(self) -> None:
        handled, release, stopping = await self.stop_behind_events()
        await self.until(lambda: self.log)
        release.set()
        await self.peer.expect(GOODBYE)
        self.peer.drop()
        with self.assertRaisesRegex(RuntimeError, "the stop has dropped events"):
            await soon(stopping)
        self.assertEqual(handled, [0])
        self.assertEqual(self.log, ["dropped 3 events of com.news: not handled within 0 s of the stop"])

    async def test_slow_stop_logs_the_stream_that_the_program_reads(self) -> None:
        async def read() -> None:
            async for _ in self.service.stream("com.prices"):
                pass

        with mock.patch("wamp_service._run._STOP_CHECK", 0.001):
            peer = await self.join()
            reading = asyncio.create_task(read())
            await peer.expect(CALL)
            stopping = asyncio.create_task(self.service.stop())
            text = "still stopping: waiting for the program's own calls and streams: com.prices"
            await self.until(lambda: text in self.log)
        reading.cancel()
        peer.drop()
        await soon(stopping)
