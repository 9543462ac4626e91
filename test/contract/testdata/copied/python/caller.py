"""Calls com.example.greet again and again."""
import asyncio

from autobahn.wamp.exception import Error

from calls import call
from connection import log, run, stopping


async def greet_until_stopped() -> None:
    while not stopping.is_set():
        try:
            log(await call("com.example.greet", "world", idempotent=True))
        except Error as error:
            log("call failed:", error)
        await asyncio.sleep(0.5)


async def main() -> None:
    greeting = asyncio.create_task(greet_until_stopped())
    await run(lambda session: asyncio.shield(greeting))  # the task outlives each session


asyncio.run(main())
