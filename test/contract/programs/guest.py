"""A Crossbar.io guest worker. It expects its router to stop it, so it neither reconnects nor exits."""

import asyncio
import os

from autobahn.asyncio.wamp import ApplicationRunner, ApplicationSession


def make_session(config: object) -> object:
    session = ApplicationSession(config)

    async def serve(*_: object, **__: object) -> None:
        await session.register(lambda: True, "com.guest.ping")
        print("serving", flush=True)

    session.on("join", serve)
    return session


asyncio.set_event_loop(asyncio.new_event_loop())
ApplicationRunner(os.environ["WAMP_ADDRESS"], "realm1").run(make_session)
