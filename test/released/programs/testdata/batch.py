import asyncio
import os

from wamp_service import CallError, Service

service = Service(os.environ["ROUTERS"], spread=False)
announced = asyncio.Event()


@service.on_session
async def announce():
    await service.call("com.announce", timeout=100)
    announced.set()


async def work(n):
    try:
        return await service.call("com.jobs.work", n, timeout=100)
    except CallError:
        return "refused"


async def main():
    await announced.wait()
    print(*await asyncio.gather(*map(work, range(4))))


service.run(main)
