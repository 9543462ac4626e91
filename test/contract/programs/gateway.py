"""A gateway that adds and removes a procedure for each device. See ../devices_test.go."""

import asyncio
import contextlib
import json
import os
import sys
import threading
import time
from collections.abc import Iterator
from typing import Any

from wamp_service import ApplicationError, CallError, Incoming, Registration, Service

service = Service()
devices: dict[str, Registration] = {}
printing = threading.Lock()


def emit(event: str, **fields: Any) -> None:
    with printing:
        print(json.dumps({"event": event, **fields}), flush=True)


@service.use
def check_caller(incoming: Incoming) -> Iterator[None]:
    if "OWNER" in os.environ and incoming.authid != os.environ["OWNER"]:
        raise ApplicationError("com.device.error.stranger")
    yield


def add(uri: str, **options: Any) -> None:
    async def read(id: str, ms: int) -> dict[str, str]:
        emit("executed", id=id)
        await asyncio.sleep(ms / 1000)
        return {"instance": service.instance, "uri": uri}

    devices[uri] = service.register(uri, read, **options)


def follow_plan(plan: list[dict[str, Any]]) -> None:
    for step in plan:
        if step["uri"] in devices:
            devices.pop(step["uri"]).unregister()
        else:
            add(step["uri"])
        if step["pause"]:
            time.sleep(step["pause"] / 1000)


async def obey(command: dict[str, Any]) -> None:
    uri = command["uri"]
    try:
        if command["do"] == "add":
            add(uri, **command["kwargs"])
        elif command["do"] == "ready":
            await devices[uri].ready()
        elif command["do"] == "remove":
            devices.pop(uri).unregister()
        else:
            await asyncio.gather(*(asyncio.to_thread(follow_plan, plan) for plan in command["args"]))
    except CallError as error:
        emit("answer", id=command["id"], error=error.error)
    except ValueError as error:
        emit("answer", id=command["id"], error=str(error))
    else:
        emit("answer", id=command["id"])


async def main() -> None:
    await service.ready()
    emit("ready")
    commands = asyncio.StreamReader()
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(commands), sys.stdin)
    running = set()
    with contextlib.suppress(asyncio.CancelledError):  # the service has stopped
        async for line in commands:
            task = asyncio.create_task(obey(json.loads(line)))
            running.add(task)
            task.add_done_callback(running.discard)


service.run(main)
