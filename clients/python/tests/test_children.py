import asyncio
import contextlib
import os
import signal
import sys
import unittest
from asyncio.subprocess import PIPE

from .router import GOODBYE, INVOCATION, UNREGISTER, UNREGISTERED, YIELD, RouterTest, soon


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

    async def test_terminate_runs_the_handler_from_before_run(self) -> None:
        await self.start_worker("with a handler")
        self.peer.send(INVOCATION, 1, 1, {}, ["sleeping"])
        self.assertEqual((await self.peer.expect(YIELD))[3], [7])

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
