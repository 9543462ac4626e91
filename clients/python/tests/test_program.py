"""What becomes of an error of main when run cancels it."""

import asyncio
import functools
import os
import unittest

from .router import RouterTest, soon
from .test_threads import start_python

# The placeholder is the address.
FAILS_AFTER_A_SIGNAL = """
import asyncio, signal
from wamp_service import Service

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


class ProgramTest(RouterTest):
    async def test_error_survives_a_cleanup_that_awaits_after_stop(self) -> None:
        async def main(error: BaseException) -> None:
            try:
                raise error
            finally:
                await self.service.stop()
                await asyncio.Event().wait()

        def run(error: BaseException) -> None:
            with self.assertRaises(type(error)) as caught:
                self.service.run(functools.partial(main, error))
            self.assertIs(caught.exception, error)

        for error in OSError("disk full"), SystemExit(2):
            await soon(asyncio.to_thread(run, error))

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

    @unittest.skipUnless(os.name == "posix", "needs signals")
    async def test_error_after_a_signal_is_only_logged(self) -> None:
        program = await start_python(FAILS_AFTER_A_SIGNAL % self.address)
        self.assertEqual(program.returncode, 0)
        self.assertIn("OSError: disk full", program.stderr)
