"""A worker whose handlers use multiprocessing, for test_children. The argument is the router's address.

With a second argument, the program has a handler of SIGTERM before it calls run.
"""

import concurrent.futures
import importlib
import itertools
import multiprocessing
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

from wamp_service import Service

fork = multiprocessing.get_context("fork")


def exit_code_after_terminate(work: Callable[[Callable[[], None]], object]) -> int | None:
    begun = fork.Semaphore(0)
    child = fork.Process(target=work, args=[begun.release])
    child.start()
    begun.acquire()
    time.sleep(0.05)  # give the child time to start its work
    child.terminate()
    child.join()
    return child.exitcode


def sleep(begun: Callable[[], None]) -> None:
    begun()
    for _ in range(6000):
        time.sleep(0.02)


def hold_the_gil(begun: Callable[[], None]) -> None:
    signal.alarm(120)
    begun()
    sum(itertools.repeat(0))


def clean_up_slowly(*_: object) -> None:
    time.sleep(0.3)  # longer than terminate waits
    os._exit(7)


def sleep_with_own_handler(begun: Callable[[], None]) -> None:
    signal.signal(signal.SIGTERM, clean_up_slowly)
    sleep(begun)


def write_with_sigterm_blocked(begun: Callable[[], None]) -> None:
    signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM})
    begun()
    while signal.SIGTERM not in signal.sigpending():
        time.sleep(0.02)
    clean_up_slowly()


def wait_for(number: signal.Signals, begun: Callable[[], None]) -> None:
    signal.alarm(120)
    signal.pthread_sigmask(signal.SIG_BLOCK, {number})
    begun()
    signal.sigwait({number})
    clean_up_slowly()


def terminate_at_once() -> int | None:
    child = fork.Process(target=time.sleep, args=[120])
    child.start()
    child.terminate()
    child.join()
    return child.exitcode


def terminate_command() -> int:
    with subprocess.Popen(["sleep", "120"]) as command:
        command.terminate()
    return command.returncode


def in_pool(work: Callable[[], Any], context: Any = fork) -> Any:
    with context.Pool(2) as pool:
        return pool.apply(work)


def in_closed_pool_of_multiprocess() -> Any:
    with importlib.import_module("multiprocess").get_context("fork").Pool(2) as pool:
        result = pool.apply(int)
        pool.close()
        pool.join()
    return result


def in_executor(work: Callable[[], Any]) -> Any:
    with concurrent.futures.ProcessPoolExecutor(2, fork) as executor:
        return executor.submit(work).result()


def break_executor() -> str:
    """Breaks a ProcessPoolExecutor, which terminates its other processes when one has died."""
    with concurrent.futures.ProcessPoolExecutor(2, fork) as executor:
        executor.submit(time.sleep, 120)
        return type(executor.submit(os._exit, 1).exception()).__name__


def wait_for_the_test() -> str:
    os.write(1, b"waiting\n")
    return os.read(0, 1).decode()


async def on_the_loop() -> int | None:
    return terminate_at_once()


SCENARIOS: dict[str, Callable[[], Any]] = {
    "pools": lambda: [in_pool(int) for _ in range(5)],
    "default start method": lambda: in_pool(int, multiprocessing),
    "multiprocess": lambda: [in_closed_pool_of_multiprocess() for _ in range(5)],
    "broken executor": break_executor,
    "at once": terminate_at_once,
    "on the loop": on_the_loop,
    "sleeping": lambda: exit_code_after_terminate(sleep),
    "native code": lambda: exit_code_after_terminate(hold_the_gil),
    "own handler": lambda: exit_code_after_terminate(sleep_with_own_handler),
    "blocked": lambda: exit_code_after_terminate(write_with_sigterm_blocked),
    "sigwait": lambda: exit_code_after_terminate(lambda begun: wait_for(signal.SIGTERM, begun)),
    "sigwait for another signal": lambda: exit_code_after_terminate(lambda begun: wait_for(signal.SIGUSR1, begun)),
    "grandchild": lambda: in_executor(terminate_at_once),
    "command of a child": lambda: in_executor(terminate_command),
    "waiting pool": lambda: [in_pool(wait_for_the_test), terminate_at_once()],
    "waiting executor": lambda: [in_executor(wait_for_the_test), terminate_at_once()],
}

if __name__ == "__main__":
    if sys.argv[2:]:
        signal.signal(signal.SIGTERM, clean_up_slowly)
    service = Service(sys.argv[1], redial_after=60, silence_timeout=600)
    service.procedure("com.p")(lambda name: SCENARIOS[name]())
    service.run()
