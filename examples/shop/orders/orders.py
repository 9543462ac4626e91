"""Takes and ships orders. Start it twice with the same LEDGER: one instance is active, the other stands by.

With the argument --describe, it prints openapi.json. That needs pydantic.
"""

import asyncio
import json
import os
import sys
from collections.abc import AsyncIterator

from ledger import Ledger, Order, Totals
from wamp_service import ApplicationError, Lease, Service

service = Service()
ledger = Ledger(os.environ.get("LEDGER", "ledger.db"))


@service.procedure("com.shop.orders.place")
async def place(order_id: str, item: str) -> int:
    """Places an order, and returns its price in cents."""
    if ledger.get(order_id):
        raise ApplicationError("com.shop.error.order_exists", order_id)
    ledger.add(service.term, order_id, item)
    cents: int = await service.call("com.shop.stock.reserve", order_id)  # stock calls get
    ledger.place(service.term, order_id, cents)
    await service.publish("com.shop.news.placed", order_id, item)
    return cents


@service.procedure("com.shop.orders.get")
async def get(order_id: str) -> Order:
    order = ledger.get(order_id)
    if not order:
        raise ApplicationError("com.shop.error.no_such_order", order_id)
    return order


@service.procedure("com.shop.orders.recent")
async def recent() -> list[Order]:
    return ledger.recent()


@service.procedure("com.shop.orders.report")
async def report() -> Totals:
    await asyncio.sleep(15)  # stands for a slow query
    return ledger.totals()


@service.procedure("com.shop.orders.watch")
async def watch() -> AsyncIterator[Totals]:
    """Streams the totals. The stream ends when the instance stops, which would otherwise wait for it."""
    while not service.stopping:
        yield ledger.totals()
        await asyncio.sleep(1)


async def ship(lease: Lease) -> None:
    while not lease.finishing:
        for order_id in ledger.ship(lease.term):
            await service.publish("com.shop.news.shipped", order_id)
        await lease.sleep(1)


async def confirm(lease: Lease) -> None:
    """Queues one mail for each placed order. With subscribe, the standby would queue a second one."""
    placed = service.events(
        "com.shop.news.placed",
        resume=ledger.position(lease.term),
        on_position=lambda position: ledger.save_position(lease.term, position),
        on_gap=lambda: print("some orders may lack their mail", file=sys.stderr),
    )
    async for event in placed:
        match event.args:
            case [str(order_id), *_] if order_id.isprintable():
                ledger.confirm(lease.term, order_id, event.position)
            case _:
                print("skipped an invalid event", file=sys.stderr)
                ledger.save_position(lease.term, event.position)


@service.job
async def background(lease: Lease) -> None:
    tasks = [asyncio.create_task(ship(lease)), asyncio.create_task(confirm(lease))]
    try:
        await asyncio.gather(*tasks)
    finally:  # if one has failed, the other must not outlast the job
        for task in tasks:
            task.cancel()
        await asyncio.wait(tasks)


if __name__ == "__main__":
    if "--describe" in sys.argv:
        print(json.dumps(service.describe(title="orders"), indent=2))
    else:
        service.run()
