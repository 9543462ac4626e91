"""Prints the events of com.example.greeting."""
import asyncio

from connection import Session, log, run, stopping


async def main(session: Session) -> None:
    await session.subscribe(lambda name, instance: log(instance, "greets", name), "com.example.greeting")
    log("subscribed")
    await stopping.wait()


asyncio.run(run(main))
