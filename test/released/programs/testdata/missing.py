import asyncio
import os

from wamp_service import ApplicationError, CallError, Service
from wamp_service.testing import TestClient


def fail():
    raise ApplicationError("wamp.error.no_such_procedure")


async def main():
    service = Service()
    client = TestClient(service)
    if os.environ.get("STAND_IN") == "true":
        client.stand_in("com.missing", fail)
    async with client:
        try:
            await service.call("com.missing")
        except CallError as error:
            print(f"{error.error}, not executed: {error.not_executed}, done")


asyncio.run(main())
