import asyncio
import threading
import time
from collections.abc import Generator, Iterator
from typing import Any

from wamp_service import CallError, Service
from wamp_service.testing import TestClient

from .router import CALL, CANCEL, ERROR, GOODBYE, RESULT, RouterTest, soon
from .test_threads import start_python

LEAVES_A_STREAM_OPEN = """
from wamp_service import Service
items = Service("%s", redial_after=60).sync.stream("com.p")
print(next(items))
"""


class SyncStreamTest(RouterTest):
    async def read_first_item(self) -> tuple[Generator[Any, None, None], int]:
        """Opens a stream and reads its first item. Returns the stream and the request ID of its call."""
        await self.join()
        items = self.service.sync.stream("com.p", "prompt", tokens=3)
        first = asyncio.create_task(asyncio.to_thread(next, items))
        call = await self.peer.expect(CALL)
        self.assertEqual(call[3:], ["com.p", ["prompt"], {"tokens": 3}])
        self.peer.send(RESULT, call[1], {"progress": True}, [1])
        self.assertEqual(await soon(first), 1)
        return items, call[1]

    async def test_items_are_followed_by_the_result(self) -> None:
        items, request = await self.read_first_item()
        self.peer.send(RESULT, request, {"progress": True}, [None])
        self.peer.send(RESULT, request, {}, [3])
        self.assertEqual(await soon(asyncio.to_thread(lambda: list(items))), [None, 3])

    async def test_error_follows_the_items_before_it(self) -> None:
        items, request = await self.read_first_item()
        self.peer.send(RESULT, request, {"progress": True}, [2])
        self.peer.send(ERROR, CALL, request, {}, "com.broken")
        self.assertEqual(await soon(asyncio.to_thread(next, items)), 2)
        with self.assertRaisesRegex(CallError, "broken"):
            await soon(asyncio.to_thread(lambda: list(items)))

    async def test_close_cancels_the_call_even_in_the_thread_of_the_loop(self) -> None:
        items, request = await self.read_first_item()
        items.close()
        self.assertEqual((await self.peer.expect(CANCEL))[1], request)

    async def test_stream_that_its_loop_has_closed_does_not_look_complete(self) -> None:
        items, _ = await self.read_first_item()
        await asyncio.get_running_loop().shutdown_asyncgens()
        with self.assertRaisesRegex(CallError, "has stopped"):
            await soon(asyncio.to_thread(lambda: list(items)))

    async def test_reading_on_the_loop_is_refused(self) -> None:
        await self.join()
        with self.assertRaisesRegex(RuntimeError, "use await"):
            next(self.service.sync.stream("com.p"))

    async def test_open_stream_does_not_keep_a_script_from_exiting(self) -> None:
        script = start_python(LEAVES_A_STREAM_OPEN % self.address)
        peer = await self.welcome()
        peer.send(RESULT, (await peer.expect(CALL))[1], {"progress": True}, [1])
        await peer.expect(CANCEL)
        await peer.expect(GOODBYE)
        peer.drop()
        ended = await script
        self.assertEqual((ended.returncode, ended.stdout, ended.stderr), (0, "1\n", ""))

    async def test_handlers_read_streams_of_their_own_process_within_the_limit_of_threads(self) -> None:
        for threads in 1, 3:
            with self.subTest(threads=threads):
                await self.check_relays(threads)

    async def check_relays(self, threads: int) -> None:
        service = Service("ws://unused", threads=threads)
        places = threading.Semaphore(threads)

        def work(item: int) -> int:
            self.assertTrue(places.acquire(blocking=False), "too many handlers run at once")
            time.sleep(0.001)
            places.release()
            return item

        @service.procedure("com.relay")
        def relay(depth: int) -> Iterator[int]:
            yield from map(work, service.sync.stream("com.relay", depth - 1, timeout=60) if depth else range(10))

        service.procedure("com.collect")(lambda depth: list(relay(depth)))
        async with TestClient(service) as client:
            calls = [client.call(uri, 2, timeout=None) for uri in ["com.relay", "com.collect"] * 4]
            self.assertEqual(await asyncio.gather(*calls), [list(range(10))] * 8)
