"""Keeps a count in the memory of the active instance, and passes it on in a file, in place of a database."""

import asyncio
from collections.abc import AsyncIterator
from pathlib import Path

from wamp_service import Service

service = Service()
count = 0


async def load() -> int:
    try:
        return int(await asyncio.to_thread(Path("count").read_text))
    except FileNotFoundError:
        return 0


async def save(value: int) -> None:
    await asyncio.to_thread(Path("count").write_text, str(value))


@service.while_active
async def state() -> AsyncIterator[None]:
    global count
    count = await load()  # calls wait for this
    yield
    await save(count)  # after the last call; the successor loads after it


@service.procedure("com.billing.next")
async def next_number() -> int:
    global count
    count += 1
    return count


if __name__ == "__main__":
    service.run()
