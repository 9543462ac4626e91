"""The Python client of the soak test, and the reference for soak.js and soak/. See ../soak_linux_test.go."""

import asyncio
import gc
import threading
import tracemalloc

from wamp_service import CallError, PublishOptions, Service

tracemalloc.start()
service = Service()


@service.procedure("com.python.echo.", match="prefix", invoke="last")
async def echo(value: str) -> str:
    return value


@service.procedure("com.python.use", invoke="last")
async def use(name: str) -> None:
    """Uses a new topic and a new procedure once."""
    topic = f"com.python.topic.{name}"
    received = asyncio.Event()
    subscription = service.subscribe(topic)

    @subscription
    async def on_event() -> None:
        received.set()

    await service.ready()
    await service.publish(topic, options=PublishOptions(exclude_me=False))
    await received.wait()
    subscription.unsubscribe()
    await service.call(f"com.python.echo.{name}", name, timeout=None)


@service.procedure("com.python.forget", invoke="last")
async def forget(name: str) -> str:
    """Makes a call that is never answered, and returns its error."""
    try:
        await service.call(f"com.forgetful.{name}", timeout=0.1)
    except CallError as failure:
        return failure.error
    return "answered"


@service.procedure("com.python.measure", invoke="last")
async def measure() -> dict[str, int]:
    gc.collect()
    return {"heap": tracemalloc.get_traced_memory()[0], "tasks": len(asyncio.all_tasks()) + threading.active_count()}


@service.subscribe("com.news", resume=True)
async def on_news() -> None:
    """Does nothing. Following the topic makes the client track its position across router restarts."""


service.run()
