"""The recipe of docs/clients.md for FastAPI, with validation."""

import contextlib
import datetime
from collections.abc import AsyncIterator

from fastapi import FastAPI, HTTPException
from pydantic import BaseModel, PositiveInt
from wamp_service import CallError, Service

service = Service(validate=True, validate_results=True)


class Order(BaseModel):
    quantity: PositiveInt
    due: datetime.date


@service.procedure("com.orders.postpone")
def postpone(order: Order) -> Order:
    return Order(quantity=order.quantity, due=order.due + datetime.timedelta(days=1))


@contextlib.asynccontextmanager
async def lifespan(_: FastAPI) -> AsyncIterator[None]:
    async with service:
        yield


app = FastAPI(lifespan=lifespan)


@app.get("/async/{quantity}")
async def on_the_loop(quantity: int) -> Order:
    try:
        order = {"quantity": quantity, "due": "2024-02-28"}
        return await service.call("com.orders.postpone", order, returns=Order, timeout=600)
    except CallError as error:
        raise HTTPException(400, str(error)) from error


@app.get("/sync/{quantity}")
def in_a_thread(quantity: int) -> Order:
    order = Order(quantity=quantity, due=datetime.date(2024, 2, 28))
    return service.sync.call("com.orders.postpone", order, returns=Order, timeout=600)
