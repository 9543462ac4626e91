"""Calls com.example.greet again and again."""
import asyncio

from autobahn.wamp.exception import ApplicationError
from autobahn.wamp.types import CallOptions

from connection import log, run


async def main(session, stopping):
    while not stopping.is_set():
        try:
            log(await session.call("com.example.greet", "world", options=CallOptions(timeout=10_000)))
        except ApplicationError as error:
            log("call failed:", error.error_message())
        await asyncio.sleep(0.5)


asyncio.run(run(main))
