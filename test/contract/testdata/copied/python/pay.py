"""Calls a handler that books a payment and then passes the error of its own call on."""
import asyncio

from calls import call
from connection import log, run, stopping


async def main(session):
    async def pay():
        log("booked")
        await session.call("com.nobody.home")

    await session.register(pay, "com.shop.pay")
    try:
        await call("com.shop.pay", timeout=30)
    except Exception as error:
        log("call failed:", error)
    await stopping.wait()


asyncio.run(run(main))
