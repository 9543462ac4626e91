"""Forks the instances and callers of the handover matrix, one for each connection to a Unix socket.

Importing Autobahn takes more CPU time than a whole cell, so all processes share one import. A process reads its
settings from the first line of its connection, and writes the records of matrix/process.go there. A caller makes one
call for each further line. Every process ends when its connection does.
"""

import asyncio
import contextlib
import gc
import json
import os
import signal
import socket
import sys
import threading
import time
from collections.abc import AsyncIterator, Iterator
from typing import Any

from wamp_service import CallError, Lease, Service


def record(kind: str, **fields: object) -> None:
    # Write each line with one system call, so that records from several threads do not interleave.
    os.write(1, json.dumps({"kind": kind, "at": time.time_ns() // 1000, **fields}).encode() + b"\n")


@contextlib.contextmanager
def recorded(kind: str, operation: str) -> Iterator[None]:
    record(kind, id=operation)
    try:
        yield
    except CallError as error:
        record("end", id=operation, error=error.error, text=str(error), notExecuted=error.not_executed)
        raise
    except BaseException as error:
        record("end", id=operation, error=type(error).__name__)
        raise
    record("end", id=operation)


def declare_instance(service: Service, settings: dict[str, Any]) -> None:
    async def answer(call: str, seconds: float) -> None:
        with recorded("handler", call):
            await asyncio.sleep(seconds)

    async def stream(call: str, seconds: float) -> AsyncIterator[float]:
        with recorded("handler", call):
            while seconds > 0:
                yield seconds
                await asyncio.sleep(min(seconds, 1))
                seconds -= 1

    def hang(call: str, _: float) -> None:
        with recorded("handler", call):
            threading.Event().wait()

    for uri in settings["calls"]:
        service.procedure(uri)(hang if settings["hung"] else answer)
    for uri in settings["streams"]:
        service.procedure(uri)(stream)

    @service.job
    async def job(lease: Lease) -> None:
        with recorded("job", "job"):
            while not lease.finishing:
                await lease.sleep(10)


async def call(service: Service, order: dict[str, Any]) -> None:
    with contextlib.suppress(CallError), recorded("call", order["id"]):
        if order["stream"]:
            async for _ in service.stream(order["uri"], order["id"], order["seconds"]):
                pass
        else:
            await service.call(order["uri"], order["id"], order["seconds"], timeout=order["timeout"])


def run(connection: socket.socket) -> None:
    lines = connection.makefile("rb")
    settings = json.loads(lines.readline())
    os.dup2(connection.fileno(), 1)
    os.dup2(os.open(settings["log"], os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o600), 2)
    # Start a new Unix session. Linux divides CPU time among sessions, as Kubernetes does among pods.
    os.setsid()
    os.environ.update(settings["env"])
    record("started", pid=os.getpid())
    service = Service(spread=False)
    if settings["calls"]:
        declare_instance(service, settings)

    def read_orders(loop: asyncio.AbstractEventLoop) -> None:
        with contextlib.suppress(OSError):
            for line in lines:
                asyncio.run_coroutine_threadsafe(call(service, json.loads(line)), loop)
        os._exit(1)

    async def main() -> None:
        threading.Thread(target=read_orders, args=[asyncio.get_running_loop()], daemon=True).start()
        with contextlib.suppress(asyncio.CancelledError):  # the service has stopped
            await service.ready()
            record("ready")
            if settings["moves"]:
                first = service.session
                while service.session in (first, None):
                    await asyncio.sleep(0.25)
                record("moved")
            await asyncio.Event().wait()

    service.run(main)
    record("stopped")


def serve(listener: socket.socket) -> None:
    # Ignoring SIGCHLD makes the kernel reap the forked children.
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    # Freeze the heap, so that the children keep sharing the memory pages of the imported modules.
    gc.freeze()
    while True:
        connection, _ = listener.accept()
        with connection:
            if os.fork() == 0:
                listener.close()
                run(connection)
                return


serve(socket.socket(fileno=int(sys.argv[1])))
