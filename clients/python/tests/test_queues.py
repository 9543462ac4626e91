import asyncio
import json
import tracemalloc

from wamp_service import CallError, Service
from wamp_service._backlog import Backlog
from wamp_service._json import JSON

from .router import (
    CALL,
    CANCEL,
    EVENT,
    INVOCATION,
    RESULT,
    SUBSCRIBE,
    SUBSCRIBED,
    UNSUBSCRIBE,
    UNSUBSCRIBED,
    YIELD,
    RouterTest,
    soon,
)

PART = "x" * 10_000


class QueuesTest(RouterTest):
    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        self.service = Service(self.address, redial_after=60, max_backlog=100 * len(PART))

    async def test_slow_reader_slows_a_session_without_other_work(self) -> None:
        peer = await self.join()
        items = self.service.stream("com.p")
        first = asyncio.ensure_future(anext(items))
        request = (await peer.expect(CALL))[1]
        for _ in range(300):
            peer.send(RESULT, request, {"progress": True}, [PART])
        peer.send(RESULT, request, {})
        await soon(first)
        assert self.service.session
        transport = self.service.session.transport.transport
        await self.until(lambda: not transport.is_reading())
        self.assertEqual(len([item async for item in items]), 299)

    async def test_slow_reader_loses_its_stream_and_not_the_session_of_a_callee(self) -> None:
        self.service.procedure("com.own")(lambda: 1)
        peer = await self.join()
        await peer.accept_registration()
        items = self.service.stream("com.p")
        first = asyncio.ensure_future(anext(items))
        request = (await peer.expect(CALL))[1]
        for _ in range(300):
            peer.send(RESULT, request, {"progress": True}, [PART])
        peer.send(INVOCATION, 1, 1, {})
        await peer.expect(CANCEL)
        await peer.expect(YIELD)
        await soon(first)
        with self.assertRaisesRegex(CallError, "canceled: the reader of com.p is"):
            async for _ in items:
                pass

    async def test_dropped_events_are_one_gap_and_are_counted(self) -> None:
        got: list[object] = []
        proceed = asyncio.Event()

        @self.service.subscribe("com.t", resume=True, on_gap=lambda: got.append("gap"))
        async def handler(number: int, _: str) -> None:
            await proceed.wait()
            got.append(number)

        peer = await self.join()
        peer.send(SUBSCRIBED, (await peer.expect(SUBSCRIBE))[1], 5)
        for number in range(300):
            peer.send(EVENT, 5, 1, {}, [number, PART])
        call = asyncio.create_task(self.service.call("com.p", timeout=None))
        peer.send(RESULT, (await peer.expect(CALL))[1], {})
        await soon(call)  # the result follows the events, so they have all arrived
        proceed.set()
        await self.until(lambda: "gap" in got)
        peer.send(EVENT, 5, 1, {}, [300, ""])
        await self.until(lambda: 300 in got)
        kept = got.index("gap")
        self.assertEqual(got, [*range(kept), "gap", 300])
        self.assertIn(f"dropped {300 - kept} events of com.t", self.log)

    async def test_slow_handler_that_resumes_gets_all_events_from_the_history(self) -> None:
        got: list[object] = []
        proceed = asyncio.Event()

        @self.service.subscribe("com.t", resume="0", on_gap=lambda: got.append("gap"))
        async def handler(number: int, _: str) -> None:
            await proceed.wait()
            got.append(number)

        peer = await self.join()
        rounds = 0
        while True:
            subscribe = await peer.expect(SUBSCRIBE)
            peer.send(SUBSCRIBED, subscribe[1], 5)
            start = int(subscribe[2]["_position"])
            for number in range(start, 300):
                peer.send(EVENT, 5, 1, {"_position": str(number + 1)}, [number, PART])
            await self.until(lambda: not peer.inbox.empty() or len(got) == 300)
            if len(got) == 300:
                break
            peer.send(UNSUBSCRIBED, (await peer.expect(UNSUBSCRIBE))[1])
            proceed.set()
            rounds += 1
        self.assertEqual(got, [*range(300)])
        self.assertGreater(rounds, 0)

    def test_full_backlog_takes_less_than_twice_its_limit(self) -> None:
        values: list[object] = [[{}] * 100, [{"t": i, "v": 21.5} for i in range(100)], 1, "x" * 5000]
        for value in values:
            backlog: Backlog[None] = Backlog(JSON, 1 << 20)
            tracemalloc.start()
            while not backlog.full:
                data = json.dumps([EVENT, 5, 1, {}, [value]], separators=(",", ":")).encode()
                backlog.push(None, data, json.loads(data))
            taken, _ = tracemalloc.get_traced_memory()
            tracemalloc.stop()
            self.assertLess(taken, 2 * backlog.limit)
            while backlog:
                self.assertEqual(backlog.pop()[1][4], [value])
