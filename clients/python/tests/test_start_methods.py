"""Tests multiprocessing children and Ctrl-C. make test-clients LEVEL=long sets START_METHOD to each method in turn."""

import asyncio
import contextlib
import os
import signal
import sys
import tempfile
import unittest
from asyncio.subprocess import PIPE
from pathlib import Path
from typing import Any

from .router import ERROR, GOODBYE, INVOCATION, UNREGISTER, UNREGISTERED, YIELD, RouterTest, soon
from .test_threads import start_python

METHOD = os.environ.get("START_METHOD", "spawn")

# The placeholders in this script are the body of a task and the router's address.
INTERRUPTS_A_TASK = """
import asyncio, signal
from wamp_service import Service

async def task():
    %s

async def main():
    await asyncio.wait([asyncio.create_task(task())])
    print("the loop went on")
    await asyncio.Event().wait()

try:
    Service("%s").run(main)
except KeyboardInterrupt:
    print("run was interrupted")
"""


@unittest.skipUnless(hasattr(os, "killpg"), "needs process groups")
class StartMethodsTest(RouterTest):
    async def start_worker(self, place: str) -> None:
        """Starts starting.py in a process group of its own."""
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.release = Path(folder.name, "release")
        command = [sys.executable, "-B", "-m", "tests.starting", self.address, METHOD, place]
        self.worker = await asyncio.create_subprocess_exec(*command, stdout=PIPE, stderr=PIPE, start_new_session=True)
        self.addAsyncCleanup(self.kill_worker)
        await self.welcome()
        await self.peer.accept_registration()

    async def kill_worker(self) -> str:
        """Kills the worker, and returns its log."""
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.worker.pid, signal.SIGKILL)
        _, log = await soon(self.worker.communicate())
        return log.decode()

    async def answers(self, count: int) -> dict[int, Any]:
        """Returns the result or the error's URI for each request."""
        answers = {}
        for _ in range(count):
            message = await soon(self.peer.inbox.get())
            if message[0] == ERROR:
                answers[message[2]] = message[4]
            else:
                answers[message[1]] = message[3][0]
        return answers

    async def test_child_that_imports_a_bare_run_is_no_instance(self) -> None:
        await self.start_worker("unguarded")
        self.release.touch()
        self.peer.send(INVOCATION, 1, 1, {}, ["in_def", str(self.release)])
        imports = METHOD != "fork"
        self.assertEqual(await self.answers(1), {1: "wamp.error.runtime_error" if imports else "finished"})
        self.assertTrue(self.factory.peers.empty())
        self.assertEqual('put the call under if __name__ == "__main__"' in await self.kill_worker(), imports)

    async def test_child_whose_target_calls_run_is_an_instance(self) -> None:
        await self.start_worker("child")
        self.release.touch()
        self.peer.send(INVOCATION, 1, 1, {}, ["unrelated", str(self.release)])
        self.assertEqual((await self.peer.expect(YIELD))[3], ["finished"])

    async def test_ctrl_c_fails_only_the_calls_whose_children_it_interrupts(self) -> None:
        await self.start_worker("guarded")
        assert self.worker.stdout
        exposed = {"in_def": "finished", "in_async": "finished", "in_task": "finished", "in_stream": ["finished"]}
        results = {**exposed, "executor_recipe": "finished", "pool_recipe": "finished", "unrelated": "finished"}
        for request, handler in enumerate(results, 1):
            self.peer.send(INVOCATION, request, 1, {}, [handler, str(self.release)])
            self.assertEqual(await soon(self.worker.stdout.readline()), b"waiting\n")
        os.killpg(self.worker.pid, signal.SIGINT)
        await self.until(lambda: self.peer.inbox.qsize() == (1 if METHOD == "fork" else 1 + len(exposed)))
        early = [self.peer.inbox.get_nowait() for _ in range(self.peer.inbox.qsize())]
        for message in early:
            if message[0] == UNREGISTER:
                self.peer.send(UNREGISTERED, message[1])
            else:
                self.peer.inbox.put_nowait(message)
        self.release.touch()

        if METHOD != "fork":
            results.update(dict.fromkeys(exposed, "wamp.error.runtime_error"))
        self.assertEqual(await self.answers(len(results)), dict(enumerate(results.values(), 1)))
        await self.peer.expect(GOODBYE)
        self.peer.drop()
        _, log = await soon(self.worker.communicate())
        self.assertEqual(self.worker.returncode, 0, log.decode())

    async def test_pool_finishes_when_only_the_worker_gets_sigterm(self) -> None:
        await self.start_worker("guarded")
        assert self.worker.stdout
        self.peer.send(INVOCATION, 1, 1, {}, ["pool_recipe", str(self.release)])
        self.assertEqual(await soon(self.worker.stdout.readline()), b"waiting\n")
        self.worker.terminate()  # signal only the main process, as systemd does with KillMode=mixed
        self.peer.send(UNREGISTERED, (await self.peer.expect(UNREGISTER))[1])
        self.release.touch()
        self.assertEqual(await self.answers(1), {1: "finished"})

    async def test_own_handler_of_sigint_interrupts_run_at_once(self) -> None:
        task = "signal.signal(signal.SIGINT, signal.default_int_handler); signal.raise_signal(signal.SIGINT)"
        ended = await start_python(INTERRUPTS_A_TASK % (task, self.address))
        self.assertEqual(ended.stdout, "run was interrupted\n", ended.stderr)

    async def test_own_handler_of_sigterm_interrupts_run_at_once(self) -> None:
        task = "signal.signal(signal.SIGTERM, signal.default_int_handler); signal.raise_signal(signal.SIGTERM)"
        ended = await start_python(INTERRUPTS_A_TASK % (task, self.address))
        self.assertEqual(ended.stdout, "run was interrupted\n", ended.stderr)

    async def test_callback_of_the_loop_interrupts_run_at_once(self) -> None:
        task = "asyncio.get_running_loop().call_soon(signal.default_int_handler, 2, None); await asyncio.sleep(0)"
        ended = await start_python(INTERRUPTS_A_TASK % (task, self.address))
        self.assertEqual(ended.stdout, "run was interrupted\n", ended.stderr)

    async def test_run_uses_a_replaced_asyncio_run(self) -> None:
        program = (
            "import asyncio, wamp_service\n"
            "asyncio.run = lambda main: print('replaced', main.close())\n"
            f"wamp_service.Service('{self.address}').run()"
        )
        ended = await start_python(program)
        self.assertEqual(ended.stdout, "replaced None\n", ended.stderr)

    async def test_keyboard_interrupt_without_a_signal_still_ends_run(self) -> None:
        ended = await start_python(INTERRUPTS_A_TASK % ("raise KeyboardInterrupt", self.address))
        self.assertIn("run was interrupted", ended.stdout, ended.stderr)

    async def test_keyboard_interrupt_without_a_signal_waits_for_no_handler(self) -> None:
        program = (
            "import asyncio, wamp_service\n"
            f"service = wamp_service.Service('{self.address}')\n"
            "@service.procedure('com.p')\n"
            "async def endless(interrupts):\n"
            "    if interrupts: raise KeyboardInterrupt\n"
            "    await asyncio.Event().wait()\n"
            "service.run()"
        )
        running = start_python(program)
        await self.welcome()
        await self.peer.accept_registration()
        self.peer.send(INVOCATION, 1, 1, {}, [False])
        self.peer.send(INVOCATION, 2, 1, {}, [True])
        self.assertIn("KeyboardInterrupt", (await soon(running)).stderr)

    async def test_cleanup_that_cancels_all_tasks_keeps_the_exit_status(self) -> None:
        task = "asyncio.get_running_loop().call_soon(exit, 4)\n    try: await asyncio.Event().wait()\n"
        task += "    finally: [each.cancel() for each in asyncio.all_tasks()]"
        ended = await start_python(INTERRUPTS_A_TASK % (task, self.address))
        self.assertEqual(ended.returncode, 4, ended.stderr)

    async def test_child_may_run_a_service_in_a_thread_while_it_imports(self) -> None:
        program = (
            "import multiprocessing, threading, wamp_service\n"
            "multiprocessing.current_process()._inheriting = True\n"
            "async def main(): print('ran')\n"
            f"thread = threading.Thread(target=wamp_service.Service('{self.address}').run, args=[main])\n"
            "thread.start()\n"
            "thread.join()"
        )
        ended = await start_python(program)
        self.assertEqual(ended.stdout, "ran\n", ended.stderr)

    async def test_child_may_run_a_main_without_handlers_while_it_imports(self) -> None:
        program = (
            "import multiprocessing, wamp_service\n"
            "multiprocessing.current_process()._inheriting = True\n"
            "async def main(): print('ran')\n"
            f"wamp_service.Service('{self.address}').run(main)"
        )
        ended = await start_python(program)
        self.assertEqual(ended.stdout, "ran\n", ended.stderr)

    async def test_keyboard_interrupt_outranks_a_later_error_of_main(self) -> None:
        program = INTERRUPTS_A_TASK.replace("await asyncio.Event().wait()", "raise ValueError")
        ended = await start_python(program % ("raise KeyboardInterrupt", self.address))
        self.assertIn("run was interrupted", ended.stdout, ended.stderr)
