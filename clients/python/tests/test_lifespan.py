"""Tests the lifespan argument of run, a context manager that encloses the running service."""

import asyncio
import contextlib
import os
import signal
import unittest
from collections.abc import AsyncIterator
from contextvars import ContextVar
from typing import Any

from wamp_service import Service, run

from .router import GOODBYE, INVOCATION, RESULT, UNREGISTER, UNREGISTERED, YIELD, RouterTest, soon
from .test_threads import start_python

# The placeholders in this script are the router's address and a signal.
SLOW_START = """
import asyncio, contextlib, signal
from wamp_service import Service

service = Service("%s")
service.on_state(print)

@contextlib.asynccontextmanager
async def lifespan():
    try:
        signal.raise_signal(%d)
        await asyncio.sleep(100)
        yield
    finally:
        await asyncio.sleep(0)
        print("cleaned up")

service.run(lifespan=lifespan)
"""

# The placeholder in this script is the router's address.
EXITS_DURING_A_CALL = """
import asyncio, contextlib, sys
from wamp_service import Service

service = Service("%s", redial_after=60)
began = asyncio.Event()

@service.procedure("com.p")
async def handler():
    began.set()
    await service.call("com.q", timeout=None)
    print("handler ended")

@contextlib.asynccontextmanager
async def lifespan():
    try:
        yield
    finally:
        await asyncio.sleep(0)
        print("pool closed")

async def main():
    await began.wait()
    sys.exit(3)

service.run(main, lifespan=lifespan)
"""

# The placeholder in this script is the router's address.
EXITS_WITH_AN_OUTGOING_CALL = """
import asyncio, contextlib, sys
from wamp_service import Service

service = Service("%s", redial_after=60)

async def main():
    calls = [asyncio.ensure_future(service.call("com.q", timeout=None)) for _ in range(2)]
    await asyncio.wait(calls, return_when=asyncio.FIRST_COMPLETED)
    sys.exit(3)

service.run(main, lifespan=contextlib.AsyncExitStack)
"""


class LifespanTest(RouterTest):
    async def test_exit_of_main_does_not_wait_for_an_outgoing_call(self) -> None:
        running = start_python(EXITS_WITH_AN_OUTGOING_CALL % self.address)
        peer = await self.welcome()
        await peer.expect_call("com.q")
        second = await peer.expect_call("com.q")
        peer.send(RESULT, second[1], {})
        program = await running
        self.assertEqual(program.returncode, 3)
        self.assertNotIn("sys.exit cancels the handlers", program.stderr)

    async def test_exit_of_main_waits_for_the_handlers(self) -> None:
        running = start_python(EXITS_DURING_A_CALL % self.address)
        peer = await self.welcome()
        await peer.accept_registration()
        peer.send(INVOCATION, 1, 1, {})
        call = await peer.expect_call("com.q")
        peer.send(UNREGISTERED, (await peer.expect(UNREGISTER))[1])
        peer.send(RESULT, call[1], {})
        await peer.expect(YIELD)
        await peer.expect(GOODBYE)
        peer.drop()
        program = await running
        self.assertEqual((program.returncode, program.stdout), (3, "handler ended\npool closed\n"))
        self.assertNotIn("Traceback", program.stderr)

    async def test_exit_of_main_cancels_a_handler_that_hangs(self) -> None:
        impatient = "from wamp_service import _main\n_main._EXIT_WAIT = 0.1\n"
        running = start_python(impatient + EXITS_DURING_A_CALL % self.address)
        peer = await self.welcome()
        await peer.accept_registration()
        peer.send(INVOCATION, 1, 1, {})
        program = await running
        self.assertEqual((program.returncode, program.stdout), (3, "pool closed\n"))
        self.assertIn("sys.exit cancels the handlers", program.stderr)

    async def test_lifespan_surrounds_the_connection_the_handlers_and_main(self) -> None:
        steps: list[str] = []
        pool: ContextVar[str] = ContextVar("pool")

        @contextlib.asynccontextmanager
        async def lifespan() -> AsyncIterator[None]:
            await asyncio.sleep(0)
            token = pool.set("the pool")
            steps.append("opened")
            yield
            pool.reset(token)  # this raises an error unless the lifespan ends in the task that entered it
            steps.append("closed")

        @self.service.procedure("com.p")
        async def handler() -> str:
            steps.append("called")
            await self.until(lambda: "unregistered" in steps)
            return pool.get()

        async def main() -> None:
            try:
                await asyncio.Event().wait()
            finally:
                steps.append("main ended")

        self.service.on_state(lambda state, _: steps.append(state))
        running = asyncio.create_task(asyncio.to_thread(self.service.run, main, lifespan=lifespan))
        await self.until(lambda: steps or running.done())
        self.assertFalse(running.done(), running)
        peer = await self.welcome()
        await peer.accept_registration()
        await soon(self.service.ready())
        peer.send(INVOCATION, 1, 1, {})
        await self.until(lambda: "called" in steps)
        stopping = asyncio.create_task(self.service.stop())
        peer.send(UNREGISTERED, (await peer.expect(UNREGISTER))[1])
        steps.append("unregistered")
        self.assertEqual((await peer.expect(YIELD))[3], ["the pool"])
        await peer.expect(GOODBYE)
        peer.drop()
        await soon(asyncio.gather(running, stopping))
        self.assertEqual(
            steps, ["opened", "connecting", "ready", "called", "unregistered", "stopped", "main ended", "closed"]
        )

    async def test_failed_start_is_raised_and_starts_no_service(self) -> None:
        class Database(contextlib.AsyncExitStack):
            async def __aenter__(self) -> Any:
                raise OSError("no database")

        states = []
        self.service.on_state(lambda state, _: states.append(state))
        with self.assertRaisesRegex(OSError, "no database"):
            await soon(asyncio.to_thread(run, self.service, lifespan=Database))
        self.assertEqual(states, [])

    @unittest.skipUnless(os.name == "posix", "needs signals")
    async def test_signal_ends_a_slow_start(self) -> None:
        program = await start_python(SLOW_START % (self.address, signal.SIGTERM))
        self.assertEqual((program.returncode, program.stdout), (0, "cleaned up\n"))

    def test_context_manager_in_place_of_its_function_is_refused(self) -> None:
        manager: Any = contextlib.AsyncExitStack()
        with self.assertRaisesRegex(TypeError, "pass the function"):
            Service(self.address).run(lifespan=manager)
