"""Answers com.example.greet. Start it twice: the first is active, the second stands by."""
import asyncio

from autobahn.wamp.types import RegisterOptions

from connection import INSTANCE, Session, log, run
from lease import while_active


async def background_job(term: int, finish: asyncio.Event) -> None:
    """Runs in the active instance alone. Pass the term to your database as a fencing token."""
    log(INSTANCE, "is active")
    try:
        while not finish.is_set():
            await asyncio.sleep(0.1)  # one step of the work
    finally:
        log(INSTANCE, "is standby")


async def main(session: Session) -> None:
    running = 0

    async def greet(name: str) -> str:
        nonlocal running
        running += 1
        try:
            session.publish("com.example.greeting", name, INSTANCE)
            await asyncio.sleep(0.2)  # the work
            return f"Hello {name}, from {INSTANCE}"
        finally:
            running -= 1

    registration = await session.register(greet, "com.example.greet", RegisterOptions(invoke="first"))
    log(INSTANCE, "is standby")
    await while_active(session, "com.example.greet", background_job)  # until SIGTERM

    await registration.unregister()  # new calls go to the standby
    while running:
        await asyncio.sleep(0.05)
    await asyncio.sleep(0.05)  # Autobahn sends a result after its handler has returned


asyncio.run(run(main))
