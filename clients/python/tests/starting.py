"""A worker whose handlers start children, for test_start_methods.

The arguments are the router's address, the start method, and where the program calls run: guarded, unguarded or child.
"""

import asyncio
import multiprocessing
import os
import signal
import sys
import time
from collections.abc import AsyncIterator
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

from wamp_service import Service

address, method, place = sys.argv[1:]
service = Service(address, redial_after=60, silence_timeout=600)


def wait_for(path: str) -> str:
    """Returns when the test has created a file."""
    os.write(1, b"waiting\n")
    for _ in range(6000):
        if Path(path).exists():
            return "finished"
        time.sleep(0.02)
    raise TimeoutError(path)


def ignore_ctrl_c() -> None:
    signal.signal(signal.SIGINT, signal.SIG_IGN)


def in_def(path: str) -> str:
    with ProcessPoolExecutor(1) as executor:
        return executor.submit(wait_for, path).result()


async def in_async(path: str) -> str:
    with ProcessPoolExecutor(1) as executor:
        return await asyncio.wrap_future(executor.submit(wait_for, path))


async def in_task(path: str) -> str:
    return await asyncio.create_task(in_async(path))


async def in_stream(path: str) -> AsyncIterator[str]:
    yield await in_async(path)


def executor_recipe(path: str) -> str:
    with ProcessPoolExecutor(1, initializer=ignore_ctrl_c) as executor:
        return executor.submit(wait_for, path).result()


def pool_recipe(path: str) -> str:
    with multiprocessing.Pool(1, initializer=ignore_ctrl_c) as pool:
        return pool.map(wait_for, [path])[0]


async def unrelated(path: str) -> str:
    return await asyncio.to_thread(wait_for, path)


HANDLERS = {f.__name__: f for f in (in_def, in_async, in_task, in_stream, executor_recipe, pool_recipe, unrelated)}
service.procedure("com.p")(lambda name, path: HANDLERS[name](path))


def serve() -> None:
    service.run()


if __name__ == "__main__":
    multiprocessing.set_start_method(method)
    if place == "child":
        multiprocessing.Process(target=serve).start()
    elif place == "guarded":
        serve()

if place == "unguarded":
    serve()
