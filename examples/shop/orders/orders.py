"""Takes and ships orders. Start it twice with the same LEDGER: one instance is active, the other stands by."""

import asyncio
import os
from collections.abc import AsyncIterator
from typing import Any

from ledger import Ledger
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
async def get(order_id: str) -> dict[str, Any]:
    order = ledger.get(order_id)
    if not order:
        raise ApplicationError("com.shop.error.no_such_order", order_id)
    return order


@service.procedure("com.shop.orders.recent")
async def recent() -> list[dict[str, Any]]:
    return ledger.recent()


@service.procedure("com.shop.orders.report")
async def report() -> dict[str, int]:
    await asyncio.sleep(15)  # stands for a slow query
    return ledger.totals()


@service.procedure("com.shop.orders.watch")
async def watch() -> AsyncIterator[dict[str, int]]:
    """Streams the totals. The stream ends when the instance stops, which would otherwise wait for it."""
    while not service.stopping:
        yield ledger.totals()
        await asyncio.sleep(1)


@service.job
async def ship(lease: Lease) -> None:
    while not lease.finishing:
        for order_id in ledger.ship(lease.term):
            await service.publish("com.shop.news.shipped", order_id)
        await lease.sleep(1)


service.run()
