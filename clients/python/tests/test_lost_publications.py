"""Tests what a program learns of publications that fail for a lost or missing connection."""

import asyncio
import gc

from wamp_service import CallError

from .router import ERROR, PUBLISH, RouterTest, soon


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

    async def test_refusal_and_a_failed_task_of_the_program_are_still_reported_by_asyncio(self) -> None:
        async def loop() -> None:
            await self.service.publish("com.t")

        tasks = [asyncio.create_task(self.service.publish("com.t"))]
        self.peer.send(ERROR, PUBLISH, (await self.peer.expect(PUBLISH))[1], {}, "wamp.error.not_authorized")
        await self.abandon(tasks)
        tasks.append(asyncio.create_task(loop()))
        await self.peer.expect(PUBLISH)
        self.peer.drop()
        await self.abandon(tasks)
        errors = [text.partition(":")[0] for text in self.unretrieved]
        self.assertEqual(errors, ["wamp.error.not_authorized", "wamp.error.session_lost"])
