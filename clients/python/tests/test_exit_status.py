"""Tests the exit status of run."""

import os
import unittest

from .router import RouterTest
from .test_threads import start_python

# The placeholders in this script are the router's address and the body of main. The router never answers HELLO.
SCRIPT = """
import asyncio, contextlib, signal, sys
from wamp_service import CallError, Service, _connection, _main, _publications

_connection._FINISHING_TIMEOUT = _publications.RETRY_TIME = 0.01
service = Service("%s")

@contextlib.asynccontextmanager
async def lifespan():
    yield
    print("closed")

async def main():
%s

service.run(main, lifespan=lifespan)
"""
SIGTERM = "signal.raise_signal(signal.SIGTERM)"
IGNORED = "task = asyncio.create_task(service.publish('com.t'))"


@unittest.skipUnless(os.name == "posix", "needs signals")
class ExitStatusTest(RouterTest):
    async def check(self, status: int, *lines: str) -> str:
        program = await start_python(SCRIPT % (self.address, "\n".join(f"    {line}" for line in lines)))
        self.assertEqual((program.returncode, program.stdout), (status, "closed\n"), program.stderr)
        self.assertNotIn("Traceback", program.stderr)
        return program.stderr

    async def test_main_that_a_signal_cuts_short_fails(self) -> None:
        self.assertIn("main was interrupted by SIGTERM", await self.check(143, SIGTERM, "await asyncio.sleep(600)"))
        await self.check(130, "signal.raise_signal(signal.SIGINT)", "while True: await service.call('com.p')")

    async def test_main_that_returns_at_the_stop_succeeds(self) -> None:
        await self.check(0, "while not service.stopping:", f"    {SIGTERM}", "    await asyncio.sleep(0.1)")
        await self.check(0, SIGTERM, "with contextlib.suppress(asyncio.CancelledError): await asyncio.sleep(600)")

    async def test_main_that_reads_stopping_succeeds_however_long_it_pauses(self) -> None:
        loop = ["while not service.stopping:", f"    {SIGTERM}", "    await asyncio.sleep(600)"]
        self.assertNotIn("interrupted", await self.check(0, "_main._MAIN_WAIT = 0", *loop))

    async def test_script_that_loses_a_publication_fails(self) -> None:
        self.assertIn("cannot publish to com.t", await self.check(1, "service.publish_nowait('com.t')"))
        await self.check(1, IGNORED)
        await self.check(1, IGNORED, "await asyncio.wait([task])")

    async def test_exit_with_0_does_not_hide_a_loss(self) -> None:
        program = await start_python(SCRIPT % (self.address, "    service.publish_nowait('com.t'); sys.exit(0)"))
        self.assertEqual(program.returncode, 1)
        self.assertIn("cannot publish to com.t", program.stderr)

    async def test_failure_that_the_program_has_handled_is_no_loss(self) -> None:
        await self.check(0, IGNORED, "await asyncio.wait([task])", "with contextlib.suppress(CallError): await task")

    async def test_service_does_not_fail_for_a_loss_before_its_stop(self) -> None:
        await self.check(
            0,
            IGNORED,
            "await asyncio.wait([task])",
            "await asyncio.sleep(0)",
            SIGTERM,
            "while not service.stopping: await asyncio.sleep(0)",
        )
