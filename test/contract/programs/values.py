"""Exchanges values with its peers, and describes those that arrive. See ../values_test.go."""

import asyncio
import copy
import dataclasses
import decimal
import json
import os
import sys
import threading
import time
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from wamp_service import CallError, PublishOptions, Service

Tree = dict[str, Any]

service = Service()
me = service.instance

# Integers pass through Decimal, because Python limits the digits that int and str convert.
SCALARS: dict[str, Callable[[str], Any]] = {
    "null": lambda _: None,
    "bool": lambda text: text == "true",
    "int": lambda text: int(decimal.Decimal(text)),
    "float": float,
    "text": str,
    "bytes": bytes.fromhex,
    "opaque": lambda _: object(),
}


def emit(event: str, **fields: Any) -> None:
    print(json.dumps({"event": event, **fields}), flush=True)


def build(tree: Tree) -> Any:
    if tree["kind"] in SCALARS:
        return SCALARS[tree["kind"]](tree["text"])
    items = [build(item) for item in tree["items"] or []]
    if tree["kind"] == "list":
        return items
    if tree["kind"] == "record":
        return dataclasses.make_dataclass("Record", [(key, Any) for key in tree["keys"]])(*items)
    return dict(zip(tree["keys"] or [], items, strict=True))


def describe(value: Any) -> Tree:
    if isinstance(value, list):
        return {"kind": "list", "items": [describe(item) for item in value]}
    if isinstance(value, dict):
        return {"kind": "map", "keys": list(value), "items": [describe(item) for item in value.values()]}
    kind, text = describe_scalar(value)
    return {"kind": kind, "text": text}


def describe_scalar(value: Any) -> tuple[str, str]:
    if value is None:
        return "null", ""
    if isinstance(value, bool):
        return "bool", str(value).lower()
    if isinstance(value, int):
        return "int", str(decimal.Decimal(value))
    if isinstance(value, bytes):
        return "bytes", value.hex()
    return "text" if isinstance(value, str) else type(value).__name__, str(value)


values = [build(tree) for tree in json.loads(Path(os.environ["VALUES"]).read_bytes())]
latest: list[Any] = [None]  # holds the value that was sent last


def value_at(i: int) -> Any:
    latest[0] = values[i]
    return values[i]


def keep_changing() -> None:
    """Replaces the parts of the value that is being sent with equal ones, which frees those that an encoder reads."""
    while True:
        time.sleep(0.002)
        value = latest[0]
        if isinstance(value, list):
            value[:] = copy.deepcopy(value)
        elif isinstance(value, dict):
            value.update(copy.deepcopy(value))
        elif dataclasses.is_dataclass(value):
            vars(value).update(copy.deepcopy(vars(value)))


async def take(id: str, value: Any) -> None:
    emit("arrived", id=id, result=describe(value))


service.subscribe(f"com.values.{me}.event")(take)
service.procedure(f"com.values.{me}.take")(take)


@service.procedure(f"com.values.{me}.give")
async def give(i: int) -> Any:
    return value_at(i)


@service.procedure(f"com.values.{me}.stream")
async def stream(i: int) -> AsyncIterator[Any]:
    yield value_at(i)


@contextmanager
def attempt(id: str) -> Iterator[str]:
    try:
        yield id
    except CallError as error:
        emit("failed", id=id, error=" ".join(map(str, [error.error, *error.args])))
    except TypeError as error:
        emit("failed", id=id, error=str(error))


async def exchange(peer: str, i: int) -> None:
    prefix = f"com.values.{peer}"
    with attempt(f"{me}/{peer}/argument/{i}") as id:
        await service.call(f"{prefix}.take", id, value_at(i))
    with attempt(f"{me}/{peer}/event/{i}") as id:
        await service.publish(f"{prefix}.event", id, value_at(i), PublishOptions(exclude_me=False))
    with attempt(f"{peer}/{me}/result/{i}") as id:
        await take(id, await service.call(f"{prefix}.give", i))
    with attempt(f"{peer}/{me}/item/{i}") as id:
        async for item in service.stream(f"{prefix}.stream", i):
            await take(id, item)


async def main() -> None:
    await service.ready()
    emit("ready")
    await asyncio.to_thread(sys.stdin.readline)
    threading.Thread(target=keep_changing, daemon=True).start()
    for peer in os.environ["PEERS"].split(","):
        for i in range(len(values)):
            await exchange(peer, i)
    emit("done")
    await asyncio.Event().wait()  # the peers may not have finished


service.run(main)
