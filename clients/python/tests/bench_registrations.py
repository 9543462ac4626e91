"""Measures the CPU time and the memory of Service.register, and exits with 1 if either exceeds its limit.

It needs a router at WAMP_ADDRESS that lets it register com.bench.*. In clients/python, run:

    python -m tests.bench_registrations
"""

import asyncio
import gc
import statistics
import sys
import time
import tracemalloc

from wamp_service import Service

MAX_CPU_RATIO = 12  # for 5,000 procedures against 500
ROUNDS = 9
CHANGES = 100_000
BATCH = 500
MAX_GROWTH = CHANGES  # in bytes: a leak of anything for each procedure is larger


async def read() -> int:
    return 1


async def add_and_remove(service: Service, numbers: range) -> None:
    registrations = [service.register(f"com.bench.device{number}", read) for number in numbers]
    for registration in registrations:
        await registration.ready()
    for registration in registrations:
        registration.unregister()
    # This REGISTER is sent when the router has answered the last UNREGISTER.
    last = service.register(f"com.bench.device{numbers[-1]}", read)
    await last.ready()
    last.unregister()


async def cpu_time(count: int) -> float:
    """Returns the seconds of CPU time to add and remove count procedures in a new Service."""
    async with Service() as service:
        await service.ready()
        gc.collect()
        began = time.process_time()
        await add_and_remove(service, range(count))
        return time.process_time() - began


async def memory_growth() -> int:
    """Returns the bytes that remain after CHANGES additions and removals of different URIs."""
    tracemalloc.start()
    async with Service() as service:
        for _ in range(3):  # lets the dictionaries reach their working size
            await add_and_remove(service, range(BATCH))
        gc.collect()
        before, _ = tracemalloc.get_traced_memory()
        for first in range(0, CHANGES, BATCH):
            await add_and_remove(service, range(first, first + BATCH))
        gc.collect()
        after, _ = tracemalloc.get_traced_memory()
    return after - before


async def main() -> int:
    # The sizes take turns, because the machine's load affects CPU times.
    rounds = [(await cpu_time(500), await cpu_time(5000)) for _ in range(ROUNDS)]
    few = statistics.median(few for few, _ in rounds)
    many = statistics.median(many for _, many in rounds)
    print(f"CPU time: {few * 1000:.0f} ms for 500 procedures, {many * 1000:.0f} ms for 5,000: {many / few:.1f} times")
    growth = await memory_growth()
    print(f"memory: {growth} bytes remain after {CHANGES} additions and removals")
    return int(many / few > MAX_CPU_RATIO or growth > MAX_GROWTH)


if __name__ == "__main__":
    sys.exit(asyncio.run(main()))
