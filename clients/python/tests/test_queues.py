import asyncio
from unittest import mock

from wamp_service import CallError, _backlog

from .router import CALL, CANCEL, EVENT, INVOCATION, RESULT, SUBSCRIBE, SUBSCRIBED, YIELD, RouterTest, soon

PART = "x" * 10_000


class QueuesTest(RouterTest):
    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        limit = mock.patch.object(_backlog, "LIMIT", 100 * len(PART))
        limit.start()
        self.addCleanup(limit.stop)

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
        await soon(call)  # all events have arrived
        proceed.set()
        await self.until(lambda: "gap" in got)
        peer.send(EVENT, 5, 1, {}, [300, ""])
        await self.until(lambda: 300 in got)
        kept = got.index("gap")
        self.assertEqual(got, [*range(kept), "gap", 300])
        self.assertIn(f"dropped {300 - kept} events of com.t", self.log)
