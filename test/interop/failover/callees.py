"""Runs callees that leave reconnecting to Autobahn|Python.

Each line of standard input starts one, and each outcome of a REGISTER is printed. callee_linux_test.go defines both
records.
"""

import asyncio
import json
import sys

from autobahn.asyncio.component import Component
from autobahn.wamp.exception import ApplicationError
from autobahn.wamp.interfaces import ISession
from autobahn.wamp.types import RegisterOptions, SessionDetails


def serve(number: int, url: str, uri: str, invoke: str) -> None:
    async def register(session: ISession, details: SessionDetails) -> None:
        try:
            await session.register(lambda: number, uri, RegisterOptions(invoke=invoke))
        except ApplicationError as refusal:
            print(json.dumps({"number": number, "error": refusal.error}), flush=True)
        else:
            print(json.dumps({"number": number, "session": details.session}), flush=True)

    callee = Component(transports=[{"url": url, "serializers": ["json"], "max_retry_delay": 1}], realm="realm1")
    callee.on_join(register)
    callee.start(asyncio.get_running_loop())


async def main() -> None:
    while line := await asyncio.to_thread(sys.stdin.readline):
        serve(**json.loads(line))


asyncio.run(main())
