"""Runs the scenarios of TestTestClients. The arguments are the mode and the names of the scenarios."""

import asyncio
import contextlib
import sys
from collections.abc import AsyncIterator
from typing import Any

from wamp_service import ApplicationError, CallError, Incoming, Lease, PublishOptions, Service
from wamp_service.testing import TestClient

service = Service()
seen: set[str] = set()
running: list[str] = []


async def sees(name: str) -> bool:
    while name not in seen:
        await asyncio.sleep(0.005)
    return True


async def outcome(caller: Any, uri: str, timeout: float = 600) -> str:
    try:
        return str(await caller.call(uri, timeout=timeout)).lower()
    except CallError as error:
        return f"{error.error}, not executed" if error.not_executed else error.error


def scenario(handler: Any) -> Any:
    return service.procedure(f"com.billing.{handler.__name__}")(handler)


@service.use
async def hook(call: Incoming) -> AsyncIterator[None]:
    if call.uri == "com.billing.hook":
        raise ApplicationError("com.refused")
    yield


service.procedure("com.billing.hook")(lambda: None)
service.on_session(lambda: seen.add("session"))
service.subscribe("com.own")(lambda name: seen.add(name))
service.subscribe("com.custom")(lambda: seen.add(service.event.details["_request_id"]))


@service.job
async def read(_: Lease) -> None:
    async for event in service.events("com.news", on_position=lambda _: seen.add("reading")):
        seen.add(event.args[0])


@service.procedure("com.limited", concurrency=2)
async def limited(name: str) -> int:
    running.append(name)
    count = len(running)
    seen.add(name)
    await sees(f"release {name}")
    running.pop()
    return count


@service.procedure("com.barrier")
async def barrier() -> None:
    await asyncio.sleep(0.05)


def begin(name: str) -> "asyncio.Task[int]":
    return asyncio.create_task(service.call("com.limited", name, timeout=None))


async def pass_barrier() -> None:
    await asyncio.sleep(0.05)
    await service.call("com.barrier", timeout=None)


@scenario
async def concurrency() -> int:
    calls = [begin("many") for _ in range(5)]
    await pass_barrier()
    seen.add("release many")
    return max(await asyncio.gather(*calls))


@scenario
async def canceled_call_ran() -> bool:
    calls = [begin("first"), begin("first")]
    canceled = begin("canceled")
    await pass_barrier()
    canceled.cancel()
    await pass_barrier()
    seen.add("release first")
    await asyncio.gather(*calls)
    await pass_barrier()
    return "canceled" in seen


@scenario
async def missing() -> str:
    return await outcome(service, "com.missing", timeout=2)


@scenario
async def passed_on() -> None:
    await service.call("com.missing", timeout=2)


@scenario
async def session() -> bool:
    return await sees("session")


@scenario
async def job_reads_own_event() -> bool:
    await sees("reading")
    await service.publish("com.news", "news")
    return await sees("news")


@scenario
async def handler_gets_own_event() -> str:
    await service.publish("com.own", "unasked")
    await service.publish("com.own", "asked", options=PublishOptions(exclude_me=False))
    await sees("asked")
    return "always" if "unasked" in seen else "if asked"


@scenario
async def custom_of_own_event() -> bool:
    await service.publish("com.custom", options=PublishOptions(exclude_me=False, custom={"_request_id": "r-42"}))
    return await sees("r-42")


@scenario
async def events_of_acme() -> str:
    names = ["eligible acme", "eligible globex", "exclude acme", "exclude globex"]
    for name in names:
        verb, tenant = name.split()
        audience: dict[str, Any] = {f"{verb}_attributes": {"tenant": [tenant]}}
        await service.publish("com.own", name, options=PublishOptions(exclude_me=False, **audience))
    await sees("exclude globex")
    return ", ".join(name for name in names if name in seen)


async def main(mode: str, *names: str) -> None:
    async with contextlib.AsyncExitStack() as stack:
        caller: Any = service
        if mode != "router":
            caller = TestClient(service, realistic=mode == "realistic", service_attributes={"tenant": "acme"})
        await stack.enter_async_context(caller)
        if mode != "router":
            await stack.enter_async_context(caller.lease())
        await service.ready()
        for name in names:
            print(await outcome(caller, f"com.billing.{name}"))


asyncio.run(main(*sys.argv[1:]))
