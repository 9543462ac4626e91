"""Tests how run treats a second signal."""

import os
import signal
import unittest

from .router import RouterTest
from .test_threads import start_python

# The placeholders in this script are the seconds within which signals count as one, the router's address, the cleanup
# of main, and the code after run.
SIGNALED = """
import asyncio, signal, time
from wamp_service import Service, _signals

_signals._REPEAT_WINDOW = %s
service = Service("%s")

async def main():
    signal.raise_signal(signal.SIGINT)
    try:
        await asyncio.Event().wait()
    except asyncio.CancelledError:
        %s

service.run(main)
%s
"""


@unittest.skipUnless(os.name == "posix", "needs signals")
class SignalsTest(RouterTest):
    async def test_repeated_signals_count_as_one(self) -> None:
        repeat = "signal.raise_signal(signal.SIGINT); signal.raise_signal(signal.SIGTERM); await asyncio.sleep(0.01)"
        # The long window suits a slow machine, and the replaced sleep signals again instead of waiting for its end.
        repeat += "; time.sleep = lambda _: (signal.raise_signal(signal.SIGTERM), print('waited'))"
        program = await start_python(SIGNALED % (3600, self.address, repeat, "print('done')"))
        self.assertEqual((program.returncode, program.stdout), (0, "waited\ndone\n"))
        self.assertEqual(program.stderr.count("stopping: received"), 1)

    async def test_later_signal_ends_a_process_whose_loop_is_blocked(self) -> None:
        block = "time.sleep(0.2); signal.raise_signal(signal.SIGINT)"
        program = await start_python(SIGNALED % (0.2, self.address, block, ""))
        self.assertEqual(program.returncode, -signal.SIGINT)
        self.assertNotIn("Traceback", program.stderr)

    async def test_repeated_signal_ends_a_process_that_a_thread_keeps_alive(self) -> None:
        repeat = "signal.raise_signal(signal.SIGTERM); time.sleep = lambda _: None; "
        repeat += "import threading; threading.Timer(30, print).start()"
        program = await start_python(SIGNALED % (3600, self.address, repeat, ""))
        self.assertEqual(program.returncode, -signal.SIGTERM)
        self.assertIn("keep the stopped process alive", program.stderr)

    async def test_default_action_returns_after_the_window(self) -> None:
        wait = "await asyncio.sleep(0.05); print(signal.getsignal(signal.SIGTERM) is signal.SIG_DFL)"
        program = await start_python(SIGNALED % (0.01, self.address, wait, ""))
        self.assertEqual(program.stdout, "True\n")

    async def test_child_that_is_forked_within_the_window_can_be_terminated(self) -> None:
        fork = (
            "import multiprocessing; child = multiprocessing.get_context('fork').Process(target=signal.pause); "
            "child.start(); child.terminate(); child.join(); print(child.exitcode); time.sleep = lambda _: None"
        )
        program = await start_python(SIGNALED % (3600, self.address, fork, ""))
        self.assertEqual(program.stdout, f"{-signal.SIGTERM}\n")

    async def test_child_that_is_forked_within_the_window_has_the_default_actions(self) -> None:
        fork = (
            "import multiprocessing; "
            "show = lambda: print(*(signal.getsignal(n) is signal.SIG_DFL for n in (signal.SIGINT, signal.SIGTERM))); "
            "child = multiprocessing.get_context('fork').Process(target=show); "
            "child.start(); child.join(); time.sleep = lambda _: None"
        )
        program = await start_python(SIGNALED % (3600, self.address, fork, ""))
        self.assertEqual(program.stdout, "True True\n")
