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

CALLS = 2000


async def add(a: int, b: int) -> int:
    return a + b


async def measure(call: Callable[..., Awaitable[Any]]) -> None:
    for calls in CALLS // 10, CALLS:  # the first round warms up
        began = time.process_time()
        for i in range(calls):
            assert await call("com.cost.add", i, 1) == i + 1
    print((time.process_time() - began) / CALLS * 1e6)


async def with_package() -> None:
    callee = Service()
    callee.procedure("com.cost.add")(add)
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
    registration = await callee.register(add, "com.cost.add")
    await measure((await join()).call)
    await registration.unregister()


asyncio.run({"package": with_package, "autobahn": with_autobahn}[sys.argv[1]]())
