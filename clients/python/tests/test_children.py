import asyncio
import contextlib
import importlib.util
import os
import signal
import sys
import unittest
from asyncio.subprocess import PIPE

from .router import GOODBYE, INVOCATION, UNREGISTER, UNREGISTERED, YIELD, RouterTest, soon
from .test_threads import start_python

# This script checks that a signal to a forked child does not reach the worker. The first placeholder is code that
# imitates another Python implementation.
FORKS_IN_ANOTHER_PYTHON = """
import _signal, asyncio, os, signal, sys
from multiprocessing import context, popen_fork
from wamp_service import Service

async def main():
    if os.fork() == 0:
        signal.raise_signal(signal.SIGTERM)
        os._exit(0)
    os.wait()
    for _ in range(10):
        await asyncio.sleep(0)

%s
Service("%s").run(main)
"""


@unittest.skipUnless(hasattr(os, "fork"), "needs fork")
class ChildrenTest(RouterTest):
    async def start_worker(self, *arguments: str) -> None:
        """Starts forking.py in a process group of its own."""
        command = [sys.executable, "-B", "-m", "tests.forking", self.address, *arguments]
        self.worker = await asyncio.create_subprocess_exec(
            *command, stdin=PIPE, stdout=PIPE, stderr=PIPE, start_new_session=True
        )
        self.addAsyncCleanup(self.kill_worker)
        await self.welcome()
        await self.peer.accept_registration()

    async def kill_worker(self) -> None:
        if self.worker.returncode is None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.worker.pid, signal.SIGKILL)
            await soon(self.worker.communicate())

    async def test_multiprocessing_ends_its_children_and_not_the_worker(self) -> None:
        await self.start_worker()
        results = {
            "at once": -signal.SIGTERM,
            "on the loop": -signal.SIGTERM,
            "sleeping": -signal.SIGTERM,
            "native code": -signal.SIGTERM,
            "own handler": 7,
            "grandchild": -signal.SIGTERM,
            "command of a child": -signal.SIGTERM,
            "pools": [0] * 5,
            "default start method": 0,
            "broken executor": "BrokenProcessPool",
        }
        for request, (scenario, result) in enumerate(results.items(), 1):
            self.peer.send(INVOCATION, request, 1, {}, [scenario])
            self.assertEqual((await self.peer.expect(YIELD))[3], [result], scenario)

    @unittest.skipUnless(importlib.util.find_spec("multiprocess"), "needs multiprocess")
    async def test_closed_pool_of_multiprocess_ends(self) -> None:
        await self.start_worker()
        self.peer.send(INVOCATION, 1, 1, {}, ["multiprocess"])
        self.assertEqual((await self.peer.expect(YIELD))[3], [[0] * 5])

    @unittest.skipUnless(sys.platform == "linux", "needs /proc")
    async def test_terminate_spares_a_child_that_blocks_sigterm(self) -> None:
        await self.start_worker()
        results = {"blocked": 7, "sigwait": 7, "sigwait for another signal": -signal.SIGTERM}
        for request, (scenario, result) in enumerate(results.items(), 1):
            self.peer.send(INVOCATION, request, 1, {}, [scenario])
            self.assertEqual((await self.peer.expect(YIELD))[3], [result], scenario)

    async def test_terminate_runs_the_handler_from_before_run(self) -> None:
        await self.start_worker("with a handler")
        self.peer.send(INVOCATION, 1, 1, {}, ["sleeping"])
        self.assertEqual((await self.peer.expect(YIELD))[3], [7])

    async def test_worker_warns_and_runs_where_private_names_differ(self) -> None:
        differences = {
            "popen_fork": "del sys.modules['multiprocessing'].popen_fork; sys.modules[popen_fork.__name__] = None",
            "_Popen": "context.ForkProcess = object",
            "Popen.poll": "popen_fork.Popen.poll = lambda self: None",
            "_signal.signal": "signal._signal = type('copy', (), vars(_signal))",
        }
        for cause, difference in differences.items():
            with self.subTest(cause):
                ended = await start_python(FORKS_IN_ANOTHER_PYTHON % (difference, self.address))
                self.assertEqual(ended.returncode, 0, ended.stderr)
                self.assertRegex(ended.stderr, f"WARNING .* cannot end a forked child.*{cause}.*spawn")
                self.assertNotIn("received SIGTERM", ended.stderr)

    async def test_open_calls_finish_at_ctrl_c(self) -> None:
        await self.check_signal_to_all_processes(signal.SIGINT)

    async def test_open_calls_finish_when_systemd_signals_the_unit(self) -> None:
        await self.check_signal_to_all_processes(signal.SIGTERM)

    async def check_signal_to_all_processes(self, number: signal.Signals) -> None:
        await self.start_worker()
        assert self.worker.stdin and self.worker.stdout
        for request, scenario in enumerate(["waiting pool", "waiting executor"], 1):
            self.peer.send(INVOCATION, request, 1, {}, [scenario])
            self.assertEqual(await soon(self.worker.stdout.readline()), b"waiting\n")
        os.killpg(self.worker.pid, number)
        self.peer.send(UNREGISTERED, (await self.peer.expect(UNREGISTER))[1])
        for _ in range(2):
            self.worker.stdin.write(b"x")
            self.assertEqual((await self.peer.expect(YIELD))[3], [["x", -signal.SIGTERM]])
        await self.peer.expect(GOODBYE)
        self.peer.drop()
        _, log = await soon(self.worker.communicate())
        self.assertEqual(self.worker.returncode, 0)
        self.assertIn(f"stopping: received {number.name}", log.decode())
        self.assertNotIn("Traceback", log.decode())
