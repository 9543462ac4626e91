"""Prints the CPU time of a small call in microseconds. Caller and callee are in this process. See ../cost_test.go."""

import asyncio
import os
import sys
import time
from collections.abc import Awaitable, Callable
from typing import Any

from autobahn.asyncio.wamp import ApplicationRunner, ApplicationSession
from autobahn.wamp.serializer import JsonSerializer
from wamp_service import Service

CALLS = 1600
SIDE = sys.argv[1]
IN_FLIGHT = int(sys.argv[2])
URI = f"com.cost.{SIDE}"


async def add(a: int, b: int) -> int:
    return a + b


async def measure(call: Callable[..., Awaitable[Any]]) -> None:
    async def loop(calls: int) -> None:
        for i in range(calls // IN_FLIGHT):
            assert await call(URI, i, 1) == i + 1

    # The first round is a warm-up. Only the second is reported.
    for calls in CALLS // 10, CALLS:
        began = time.process_time()
        await asyncio.gather(*(loop(calls) for _ in range(IN_FLIGHT)))
    print((time.process_time() - began) / CALLS * 1e6)


async def with_package() -> None:
    callee = Service()
    callee.procedure(URI)(add)
    async with callee, Service() as caller:
        await callee.ready()
        await measure(caller.call)


async def join() -> Any:
    joined = asyncio.get_running_loop().create_future()

    class Session(ApplicationSession):
        def onJoin(self, _: Any) -> None:
            joined.set_result(self)

    runner = ApplicationRunner(os.environ["WAMP_ADDRESS"], "realm1", serializers=[JsonSerializer()])
    await runner.run(Session, start_loop=False)
    return await joined


async def with_autobahn() -> None:
    callee = await join()
    registration = await callee.register(add, URI)
    await measure((await join()).call)
    await registration.unregister()


asyncio.run({"package": with_package, "autobahn": with_autobahn}[SIDE]())
