"""Answers com.example.greet. Start it twice: the first is active, the second stands by."""
import asyncio

from autobahn.wamp.types import RegisterOptions

from connection import INSTANCE, log, run, stopping

PROCEDURE = "com.example.greet"
active = None


def set_active(now):
    """Start and stop here whatever only the active instance does."""
    global active
    if now != active:
        active = now
        log(INSTANCE, "is active" if now else "is standby")


async def main(session):
    running = 0

    async def greet(name):
        nonlocal running
        running += 1
        try:
            session.publish("com.example.greeting", name, INSTANCE)
            await asyncio.sleep(0.2)  # the work
            return f"Hello {name}, from {INSTANCE}"
        finally:
            running -= 1

    def on_active(callee, registration_id, details):
        nonlocal notified
        if details["uri"] == PROCEDURE:
            notified = True
            set_active(callee == session.session_id)

    try:
        # Subscribe first and ask afterwards, so that no change is missed.
        notified = False
        await session.subscribe(on_active, "wamp.registration.on_active")
        registration = await session.register(greet, PROCEDURE, RegisterOptions(invoke="first"))
        current = await session.call("wamp.registration.get_active", PROCEDURE)
        if not notified:
            set_active(current["session"] == session.session_id)

        await stopping.wait()
        await registration.unregister()  # new calls go to the standby
        while running:
            await asyncio.sleep(0.05)
        await asyncio.sleep(0.05)  # Autobahn sends a result after its handler has returned
    finally:
        set_active(False)  # a callee without a session is never active


asyncio.run(run(main))
