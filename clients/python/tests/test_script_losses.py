"""Tests that a program learns at its end of the events that it has lost without an error."""

import asyncio
import os
import pathlib
import signal
import sys
import tempfile
import unittest

from wamp_service import Service

from .router import EVENT, SUBSCRIBE, SUBSCRIBED, RouterTest, soon
from .test_threads import start_python

# The placeholders in this script are the router's address and the body of main. The router never answers HELLO.
SCRIPT = """
import asyncio, signal
from wamp_service import Service, _connection, _publications

_connection._FINISHING_TIMEOUT = _publications.RETRY_TIME = 0.01
service = Service("%s")

async def lose():
    await asyncio.wait([asyncio.create_task(service.publish("com.t"))])
    await asyncio.sleep(0)

async def main():
    %s

asyncio.run(main())
"""

# The placeholders in this script are the router's address and the further lines. The router never answers HELLO.
SYNC_SCRIPT = """
import atexit, contextlib, gc, os, signal, sys, time
atexit.register(print, "cleaned up")
from wamp_service import CallError, Service, _connection, _publications

_connection._FINISHING_TIMEOUT = _publications.RETRY_TIME = 0.01
service = Service("%s", autostart=True)

def fail():
    with contextlib.suppress(CallError):
        service.sync.publish("com.t")

def lose():
    service.publish_nowait("com.t")
    while not service._wamp_service.run.losses.at_any_time:
        time.sleep(0.001)

%s
"""


@unittest.skipUnless(os.name == "posix", "needs signals")
class WithoutRunTest(RouterTest):
    async def check(self, status: int, *lines: str) -> str:
        program = await start_python(SCRIPT % (self.address, "\n    ".join(lines)))
        self.assertEqual(program.returncode, status, program.stderr)
        self.assertIn("cannot publish to com.t", program.stderr)
        return program.stderr

    async def test_script_fails_for_a_loss_before_its_stop(self) -> None:
        error = "RuntimeError: a publication that was not awaited has failed"
        self.assertIn(error, await self.check(1, "async with service: await lose()"))
        self.assertIn(error, await self.check(1, "await service.start()", "await lose()", "await service.stop()"))

    async def test_server_fails_only_for_a_loss_during_its_stop(self) -> None:
        start = "signal.signal(signal.SIGTERM, print); await service.start()"
        await self.check(0, start, "await lose()", "await service.stop()")
        await self.check(1, start, "service.publish_nowait('com.t')", "await service.stop()")

    async def test_script_without_a_stop_fails_for_a_loss(self) -> None:
        await self.check(1, "await service.start()", "await lose()")
        await self.check(1, "await service.start()", "service.publish_nowait('com.t')")

    @unittest.skipIf(sys.version_info < (3, 11), "needs Task.cancelling")
    async def test_end_of_the_loop_loses_a_publication_in_a_task(self) -> None:
        lines = ["_publications.RETRY_TIME = 600", "await service.start()"]
        lines += ["task = asyncio.create_task(service.publish('com.t'))", "await asyncio.sleep(0)"]
        await self.check(1, *lines)
        lines += ["task.cancel()", "await asyncio.wait([task])"]
        canceling = await start_python(SCRIPT % (self.address, "\n    ".join(lines)))
        self.assertEqual((canceling.returncode, canceling.stderr), (0, ""))

    async def test_error_of_stop_that_the_program_has_handled_is_no_failure(self) -> None:
        lines = ["await service.start()", "await lose()", "try: await service.stop()", "except RuntimeError: pass"]
        await self.check(0, *lines)

    async def test_stop_does_not_replace_an_exception(self) -> None:
        lines = ["await service.start()", "await lose()", "try: raise SystemExit(7)", "finally: await service.stop()"]
        await self.check(7, *lines)


@unittest.skipUnless(os.name == "posix", "needs signals and fork")
class InThreadTest(RouterTest):
    async def check(self, status: int, *lines: str) -> None:
        program = await start_python(SYNC_SCRIPT % (self.address, "\n".join(lines)))
        self.assertEqual(program.returncode, status, program.stderr)
        self.assertIn("cleaned up", program.stdout)
        self.assertEqual("wamp_service: exit status 1: a publication" in program.stderr, status == 1, program.stderr)
        self.assertNotIn("Traceback", program.stderr)

    async def test_script_fails_for_a_loss_at_any_time(self) -> None:
        await self.check(1, "lose()", "sys.exit(0)")
        await self.check(1, "lose()", "service.from_thread(service.stop())")
        await self.check(1, "service.publish_nowait('com.t')", "del service", "gc.collect()")

    async def test_failure_that_the_program_has_handled_is_no_loss(self) -> None:
        await self.check(0, "fail()")

    async def test_server_fails_only_for_a_loss_during_its_stop(self) -> None:
        await self.check(0, "signal.signal(signal.SIGTERM, print)", "lose()")
        # The timeout outlasts the script, and the stop shortens it.
        slow = "_publications.RETRY_TIME = 600"
        await self.check(1, "signal.signal(signal.SIGTERM, print)", slow, "service.publish_nowait('com.t')")

    async def test_failing_script_keeps_what_it_has_written_to_an_open_file(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            path = pathlib.Path(folder, "report")
            writes = [f"report = open({str(path)!r}, 'w')", "report.write('done')", "lose()"]
            # A hook keeps the script's variables beyond the end of its module.
            for hook in "", "sys.excepthook = lambda *_: None", "os.register_at_fork(before=lambda: None)":
                await self.check(1, *writes, hook)
                self.assertEqual(await asyncio.to_thread(path.read_text), "done", hook)

    async def test_forked_process_does_not_fail_for_its_parent(self) -> None:
        stop = "service.from_thread(service.stop())"
        await self.check(0, "lose()", stop, "if os.fork(): os._exit(os.waitstatus_to_exitcode(os.wait()[1]))")

    async def test_forked_child_of_multiprocessing_finishes_its_publications(self) -> None:
        """The router accepts no publication, so a child that waits for one reports its loss."""
        publish = "lambda: service.publish_nowait('com.t')"
        for target in publish, f"lambda: (fail(), threading.Timer(0.05, {publish}).start())":
            child = f"child = multiprocessing.get_context('fork').Process(target={target})"
            lines = ["import multiprocessing, threading", child, "child.start()", "child.join()"]
            await self.check(1, *lines, "sys.exit(child.exitcode)")


class FullQueueTest(RouterTest):
    async def overflow(self, has_on_gap: bool) -> "asyncio.Task[None]":
        """Overfills the queue of a handler, lets the handler catch up, and begins the stop."""
        self.service = Service(self.address, redial_after=60, max_backlog=3000)
        proceed = asyncio.Event()

        async def handler(_: str) -> None:
            await proceed.wait()

        self.service.subscribe("com.t", on_gap=(lambda: None) if has_on_gap else None)(handler)
        peer = await self.join()
        peer.send(SUBSCRIBED, (await peer.expect(SUBSCRIBE))[1], 5)
        await soon(self.service.ready())
        for number in range(10):
            peer.send(EVENT, 5, number + 1, {}, ["x" * 1000])
        await self.until(lambda: any(line.startswith("dropping events of com.t") for line in self.log))
        proceed.set()
        await self.until(lambda: any(line.startswith("dropped ") for line in self.log))
        self.server.close()
        peer.drop()
        return asyncio.create_task(self.service.stop())

    async def test_even_a_server_fails_if_a_handler_has_lost_events(self) -> None:
        self.addCleanup(signal.signal, signal.SIGTERM, signal.signal(signal.SIGTERM, print))
        with self.assertRaisesRegex(RuntimeError, "events of com.t were dropped"):
            await soon(await self.overflow(has_on_gap=False))

    async def test_loss_that_on_gap_has_reported_is_no_failure(self) -> None:
        self.assertIsNone(await soon(await self.overflow(has_on_gap=True)))
