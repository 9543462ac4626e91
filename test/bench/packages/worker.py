"""The worker for Python. The type task in compare.go describes its argument, input and output."""

import asyncio
import json
import ssl
import sys
from collections.abc import AsyncIterator, Callable
from pathlib import Path
from typing import Any

from pydantic import BaseModel, TypeAdapter
from wamp_service import Service


class Record(BaseModel):
    id: int
    name: str
    ok: bool
    temp: float
    tags: list[str]
    at: int


RECORDS = TypeAdapter(list[Record])
TASK = json.loads(sys.argv[1])
NAME: str = TASK["name"]
IN_FLIGHT: int = TASK["inFlight"]


def unchanged(data: bytes) -> bytes:
    return data


def codec() -> tuple[Callable[[Any], bytes], Callable[[bytes], Any]]:
    """Returns the functions that write and read the body of a NATS message."""
    if TASK["bytes"]:
        return unchanged, unchanged
    if TASK["typed"]:
        return RECORDS.dump_json, RECORDS.validate_json
    encode = json.JSONEncoder(separators=(",", ":"), ensure_ascii=False).encode
    return lambda value: encode(value).encode(), json.loads


dump, load = codec()
VALUE = load(Path(TASK["file"]).read_bytes())


class WampPair:
    async def connect(self, on_event: Callable[[Any], None]) -> None:
        self.sender = Service()
        self.receiver = Service(validate=TASK["typed"])
        hint: Any = list[Record] if TASK["typed"] else object
        self.options: dict[str, Any] = {"returns": hint} if TASK["typed"] else {}

        async def echo(value: hint) -> Any:
            return value

        async def event(value: hint) -> None:
            on_event(value)

        async def items(count: int) -> AsyncIterator[Any]:
            for _ in range(count):
                yield VALUE

        self.receiver.procedure(NAME)(echo)
        self.receiver.procedure(NAME + ".stream")(items)
        self.receiver.subscribe(NAME)(event)
        for service in self.sender, self.receiver:
            await service.start()
            await service.ready()

    async def call(self) -> Any:
        return await self.sender.call(NAME, VALUE, **self.options)

    async def call_with_keywords(self) -> Any:
        return await self.sender.call(NAME, value=VALUE)

    async def publish(self, count: int) -> None:
        await asyncio.gather(*[self.sender.publish(NAME, VALUE) for _ in range(count)])

    async def stream(self, count: int, on_item: Callable[[Any], None]) -> None:
        async for item in self.sender.stream(NAME + ".stream", count):
            on_item(item)


class NatsPair:
    async def connect(self, on_event: Callable[[Any], None]) -> None:
        import nats  # type: ignore[import-not-found, unused-ignore]

        tls = ssl.create_default_context(cafile=TASK["caFile"]) if TASK["caFile"] else None
        self.sender = await nats.connect(TASK["address"], tls=tls)
        self.receiver = await nats.connect(TASK["address"], tls=tls)

        async def echo(message: Any) -> None:
            await message.respond(dump(load(message.data)))

        async def keywords(message: Any) -> None:
            await message.respond(dump(load(message.data)["value"]))

        async def event(message: Any) -> None:
            on_event(load(message.data))

        async def items(message: Any) -> None:
            for _ in range(load(message.data)):
                await message.respond(dump(VALUE))

        await self.receiver.subscribe(NAME + ".call", "workers", echo)
        await self.receiver.subscribe(NAME + ".keywords", "workers", keywords)
        await self.receiver.subscribe(NAME + ".stream", "workers", items)
        await self.receiver.subscribe(NAME, cb=event)
        # The first flush can overtake the subscriptions, which another task writes.
        await self.receiver.flush()
        await self.receiver.flush()

    async def call(self) -> Any:
        return load((await self.sender.request(NAME + ".call", dump(VALUE), timeout=60)).data)

    async def call_with_keywords(self) -> Any:
        return load((await self.sender.request(NAME + ".keywords", dump({"value": VALUE}), timeout=60)).data)

    async def publish(self, count: int) -> None:
        for _ in range(count):
            await self.sender.publish(NAME, dump(VALUE))

    async def stream(self, count: int, on_item: Callable[[Any], None]) -> None:
        inbox = self.sender.new_inbox()
        items = await self.sender.subscribe(inbox, max_msgs=count)
        await self.sender.publish(NAME + ".stream", dump(count), reply=inbox)
        async for item in items.messages:
            on_item(load(item.data))


async def main() -> None:
    received = 0
    latest = None
    burst_arrived = asyncio.Event()

    def on_event(value: Any) -> None:
        nonlocal received, latest
        latest = value
        received += 1
        if received % IN_FLIGHT == 0:
            burst_arrived.set()

    pair = NatsPair() if TASK["nats"] else WampPair()
    await pair.connect(on_event)
    call = pair.call_with_keywords if TASK["kind"] == "call with keywords" else pair.call
    assert await call() == VALUE

    async def call_in_loop(count: int) -> None:
        for _ in range(count):
            await call()

    # A thread for the input would make this a program with threads, whose values the package has to protect.
    lines = asyncio.StreamReader()
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(lines), sys.stdin)
    while line := await lines.readline():
        count = int(line) // IN_FLIGHT
        received = 0
        if TASK["kind"] == "event":
            for _ in range(count):
                burst_arrived.clear()
                await pair.publish(IN_FLIGHT)
                await burst_arrived.wait()
            assert latest == VALUE
        elif TASK["kind"] == "stream item":
            await pair.stream(count, on_event)
            assert (received, latest) == (count, VALUE)
        else:
            await asyncio.gather(*[call_in_loop(count) for _ in range(IN_FLIGHT)])
        print("done", flush=True)


asyncio.run(main())
