"""Tests how run reports an error that the main function raises while it is canceled."""

import asyncio
import os
import sys
import unittest
from typing import Any
from unittest import mock

from .router import RouterTest, soon
from .test_threads import start_python

# The placeholder in this script is the router's address.
FAILS_AFTER_A_SIGNAL = """
import asyncio, signal
from wamp_service import Service, _main

_main._MAIN_WAIT = 0
service = Service("%s")

async def main():
    try:
        signal.raise_signal(signal.SIGTERM)
        raise OSError("disk full")
    finally:
        await service.stop()
        await asyncio.Event().wait()

service.run(main)
"""

# The placeholders in this script are the router's address and the lifespan argument.
EXITS = """
import contextlib, sys
from wamp_service import Service

async def main():
    sys.exit(3)

Service("%s").run(main, lifespan=%s)
"""


class ProgramTest(RouterTest):
    def setUp(self) -> None:
        patch = mock.patch("wamp_service._main._MAIN_WAIT", 0)
        patch.start()
        self.addCleanup(patch.stop)

    async def exit_status(self, main: Any) -> object:
        def run() -> object:
            with self.assertRaises(SystemExit) as caught:
                self.service.run(main)
            return caught.exception.code

        return await soon(asyncio.to_thread(run))

    async def test_error_survives_a_short_cleanup_after_stop(self) -> None:
        async def main() -> None:
            try:
                raise OSError("disk full")
            finally:
                await self.service.stop()
                await asyncio.sleep(0.01)

        with mock.patch("wamp_service._main._MAIN_WAIT", 60), self.assertRaisesRegex(OSError, "disk full"):
            await soon(asyncio.to_thread(self.service.run, main))

    async def test_exit_prints_no_traceback(self) -> None:
        for lifespan in "None", "contextlib.AsyncExitStack":
            program = await start_python(EXITS % (self.address, lifespan))
            self.assertEqual(program.returncode, 3)
            self.assertNotIn("Traceback", program.stderr)

    async def test_exit_survives_a_cleanup_that_awaits_after_stop(self) -> None:
        async def main() -> None:
            try:
                raise SystemExit(2)
            finally:
                await self.service.stop()
                await asyncio.Event().wait()

        self.assertEqual(await self.exit_status(main), 2)

    async def test_error_whose_cleanup_is_canceled_is_logged_and_fails(self) -> None:
        async def main() -> None:
            try:
                raise EOFError("end of input")
            except EOFError:
                await self.service.stop()
                await asyncio.Event().wait()

        with self.assertLogs("wamp_service", "ERROR") as logged:
            self.assertEqual(await self.exit_status(main), 1)
        self.assertIn("EOFError: end of input", logged.output[0])

    async def test_error_that_main_has_handled_is_no_failure(self) -> None:
        async def main() -> None:
            try:
                raise EOFError
            except EOFError:
                await self.service.stop()
            await asyncio.Event().wait()

        await soon(asyncio.to_thread(self.service.run, main))
        self.assertEqual(self.log, [])

    async def test_stop_by_another_task_during_a_retry_is_no_failure(self) -> None:
        async def main() -> None:
            stopping = asyncio.create_task(self.service.stop())
            try:
                raise OSError("busy")
            except OSError:
                await stopping
                await asyncio.Event().wait()

        await soon(asyncio.to_thread(self.service.run, main))
        self.assertEqual(self.log, ["main was canceled while it handled OSError: busy"])

    @unittest.skipIf(sys.version_info < (3, 11), "needs Task.cancelling")
    async def test_main_that_awaits_something_canceled_is_logged(self) -> None:
        async def main() -> None:
            work = asyncio.get_running_loop().create_future()
            work.cancel()
            await work

        with self.assertLogs("wamp_service", "WARNING") as logged:
            self.assertEqual(await self.exit_status(main), 1)
        self.assertIn("main has awaited something that was canceled", logged.output[0])

    @unittest.skipUnless(os.name == "posix", "needs signals")
    async def test_error_after_a_signal_is_logged(self) -> None:
        program = await start_python(FAILS_AFTER_A_SIGNAL % self.address)
        self.assertEqual(program.returncode, 143)
        self.assertIn("OSError: disk full", program.stderr)
