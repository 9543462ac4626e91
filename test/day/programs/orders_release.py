"""Runs the shop's orders service as one of the simulated releases, and prints the records of journal.go.

ADD names further procedures and DROP omitted ones, or the job. With SLOW, the start and the first answers take some
seconds. Each line of standard input turns a fault on: hang, fail-calls or fail-job.
"""

import asyncio
import contextlib
import functools
import inspect
import json
import os
import runpy
import secrets
import sys
import threading
import time
from collections.abc import AsyncIterator, Callable, Iterator
from typing import Any

import wamp_service
from ledger import Ledger
from wamp_service import CallError, Lease

ADDED = os.environ.get("ADD", "").split()
DROPPED = os.environ.get("DROP", "").split()
SLOW = bool(os.environ.get("SLOW"))

faults: set[str] = set()


def read_faults() -> None:
    # Read without a buffer, because Python aborts at exit if a daemon thread holds the lock of sys.stdin.
    for line in os.fdopen(0, "rb", buffering=0):
        faults.add(line.decode().strip())


def record(kind: str, **fields: object) -> None:
    print(json.dumps({"kind": kind, "at": time.time_ns() // 1000, **fields}), flush=True)


@contextlib.contextmanager
def recorded(kind: str, uri: str = "", args: tuple[Any, ...] = (), **fields: object) -> Iterator[str]:
    """Records the beginning and the end of an operation, and yields its id."""
    operation = secrets.token_hex(8)
    record(kind, id=operation, uri=uri, subject=str(args[0]) if args else "", **fields)
    try:
        yield operation
    except CallError as error:
        record("end", id=operation, error=error.error, text=str(error), notExecuted=error.not_executed)
        raise
    except Exception as error:
        record("end", id=operation, error=type(error).__name__, text=str(error))
        raise
    except BaseException:
        # The task was canceled, or the generator was closed.
        record("end", id=operation, abandoned=True)
        raise
    record("end", id=operation)


async def suffer_faults() -> None:
    if "hang" in faults:
        await asyncio.Event().wait()
    if "fail-calls" in faults:
        raise KeyError("a setting is missing")


class Service(wamp_service.Service):
    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        # Register the added procedures first, because some releases of the package treat the first one specially.
        for uri in ADDED:
            self.procedure(uri)(self.answer_name)

    async def answer_name(self) -> str:
        return self.instance

    async def answer_large(self) -> str:
        return "x" * 2_000_000

    def run(self, *args: Any, **kwargs: Any) -> None:
        self.procedure("com.shop.orders.dump")(self.answer_large)
        super().run(*args, **kwargs)

    def procedure(self, uri: str, **options: Any) -> Callable[[Any], Any]:
        if uri in DROPPED:
            return lambda handler: handler
        declare = super().procedure(uri, **options)
        return lambda handler: declare(self.recording_handler(uri, handler))

    def recording_handler(self, uri: str, handler: Any) -> Any:
        cold = SLOW

        def handling(args: tuple[Any, ...]) -> contextlib.AbstractContextManager[str]:
            return recorded("handler", uri, args, term=self.term, call=self.invocation.transaction_hash)

        @functools.wraps(handler)
        async def answer(*args: Any) -> Any:
            nonlocal cold
            with handling(args):
                await suffer_faults()
                if cold:
                    await asyncio.sleep(1)
                    cold = False
                return await handler(*args)

        @functools.wraps(handler)
        async def stream(*args: Any) -> AsyncIterator[Any]:
            with handling(args):
                async for item in handler(*args):
                    await suffer_faults()
                    yield item

        return stream if inspect.isasyncgenfunction(handler) else answer

    def job(self, function: Any) -> Any:
        if "job" in DROPPED:
            return function

        @functools.wraps(function)
        async def run(lease: Lease) -> None:
            with recorded("job", term=lease.term):
                await function(lease)

        return super().job(run)

    async def call(self, uri: str, /, *args: Any, **options: Any) -> Any:
        with recorded("call", uri, args) as operation:
            return await super().call(uri, *args, transaction_hash=operation, **options)

    async def publish(self, topic: str, /, *args: Any, **kwargs: Any) -> None:
        with recorded("publication", topic, args):
            await super().publish(topic, *args, **kwargs)


def ship(self: Ledger, term: int, healthy: Callable[[Ledger, int], list[str]] = Ledger.ship) -> list[str]:
    if "fail-job" in faults:
        raise OSError("no space left on device")
    return healthy(self, term)


Ledger.ship = ship  # type: ignore[method-assign]
wamp_service.Service = Service  # type: ignore[misc]
threading.Thread(target=read_faults, daemon=True).start()
if SLOW:
    time.sleep(5)
runpy.run_path(sys.argv[1], run_name="__main__")
