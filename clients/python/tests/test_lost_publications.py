"""Tests what a program learns of publications that fail for a lost or missing connection."""

import asyncio
import gc
import threading

from wamp_service import CallError

from .router import ERROR, GOODBYE, PUBLISH, PUBLISHED, RouterTest, soon


class LostPublicationsTest(RouterTest):
    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        gc.collect()
        self.unretrieved: list[str] = []
        asyncio.get_running_loop().set_exception_handler(
            lambda _, context: self.unretrieved.append(str(context["exception"]))
        )
        await self.join()

    async def abandon(self, tasks: "list[asyncio.Task[None]]") -> None:
        """Waits for tasks, and lets asyncio report the errors that nothing has retrieved."""
        await soon(asyncio.wait(tasks))
        tasks.clear()
        await asyncio.sleep(0)
        gc.collect()

    async def test_ignored_publications_cause_one_line_and_an_awaited_one_raises(self) -> None:
        ignored = [asyncio.create_task(self.service.publish("com.t")) for _ in range(5)]
        awaited = asyncio.create_task(self.service.publish("com.t"))
        for _ in range(6):
            await self.peer.expect(PUBLISH)
        self.peer.drop()
        await self.abandon(ignored)
        with self.assertRaisesRegex(CallError, "wamp.error.session_lost"):
            await soon(awaited)
        self.assertEqual(sum(line.startswith("cannot publish to com.t: ") for line in self.log), 1)
        self.assertEqual(self.unretrieved, [])

    async def test_refusal_is_logged_and_a_failed_task_of_the_program_is_reported_by_asyncio(self) -> None:
        async def loop() -> None:
            await self.service.publish("com.t")

        tasks = [asyncio.create_task(self.service.publish("com.t"))]
        self.peer.send(ERROR, PUBLISH, (await self.peer.expect(PUBLISH))[1], {}, "wamp.error.not_authorized")
        await self.abandon(tasks)
        self.assertIn("cannot publish to com.t: wamp.error.not_authorized", self.log)
        tasks.append(asyncio.create_task(loop()))
        await self.peer.expect(PUBLISH)
        self.peer.drop()
        await self.abandon(tasks)
        self.assertEqual([text.partition(":")[0] for text in self.unretrieved], ["wamp.error.session_lost"])

    async def test_publish_nowait_keeps_the_order_and_a_stop_finishes_it(self) -> None:
        async def program() -> None:
            item = [0]
            self.service.publish_nowait("com.t", item)
            item[0] = 1
            await self.service.publish("com.t", item)
            thread = threading.Thread(target=self.service.publish_nowait, args=["com.t", [2]])
            thread.start()
            thread.join()
            self.service.publish_nowait("com.t", [3])
            await self.service.stop()

        await soon(self.service.ready())
        running = asyncio.create_task(program())
        for number in range(4):
            publish = await self.peer.expect(PUBLISH)
            self.assertEqual(publish[4], [[number]])
            self.peer.send(PUBLISHED, publish[1], 1)
        await self.peer.expect(GOODBYE)
        self.peer.drop()
        await soon(running)
        self.assertEqual(self.log, [])

    async def test_async_with_raises_if_its_stop_loses_a_publication(self) -> None:
        self.service.publish_nowait("com.t")
        leaving = asyncio.create_task(self.service.__aexit__(None, None, None))
        self.peer.send(ERROR, PUBLISH, (await self.peer.expect(PUBLISH))[1], {}, "wamp.error.not_authorized")
        await self.peer.expect(GOODBYE)
        self.peer.drop()
        with self.assertRaisesRegex(RuntimeError, "not awaited has failed"):
            await soon(leaving)
        self.assertEqual(self.log, ["cannot publish to com.t: wamp.error.not_authorized"])
