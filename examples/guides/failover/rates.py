"""Loads its state each time that it becomes active, and answers calls from that state."""

import asyncio
import json
from pathlib import Path

from wamp_service import Lease, Service

service = Service()


async def read_rates() -> dict[str, int]:
    await asyncio.sleep(1)  # stands for a slow query
    return dict(json.loads(await asyncio.to_thread(Path("rates.json").read_text)))


rates: dict[str, int] = {}
loaded_term = 0
loaded = asyncio.Condition()


@service.job
async def load(lease: Lease) -> None:
    global rates, loaded_term
    rates = await read_rates()
    async with loaded:
        loaded_term = lease.term
        loaded.notify_all()
    await lease.sleep()


@service.procedure("com.billing.rate")
async def rate(plan: str) -> int:
    async with loaded:
        await loaded.wait_for(lambda: loaded_term >= service.term)
    return rates[plan]


if __name__ == "__main__":
    service.run()
