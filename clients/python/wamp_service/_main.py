"""Runs services as the main program."""

import asyncio
import logging
import signal
import threading
from collections.abc import Awaitable, Callable, Sequence
from typing import TYPE_CHECKING, Any

from ._tasks import cancel, log, wait_any

if TYPE_CHECKING:
    from ._service import Service

Main = Callable[[], Awaitable[Any]]
# Returns the events that are set when the started services begin to stop.
Stopping = Callable[[], list[asyncio.Event]]


def run_until_signal(services: Sequence["Service"], stopping: Stopping, main: Main | None) -> None:
    if not log.hasHandlers():
        logging.basicConfig(format="%(asctime)s %(levelname)s %(message)s")
        log.setLevel(logging.INFO)
    asyncio.run(_run(services, stopping, main))


async def _run(services: Sequence["Service"], stopping: Stopping, main: Main | None) -> None:
    stop = asyncio.Event()
    if threading.current_thread() is threading.main_thread():  # no other thread gets signals
        _handle_signals(stop)
    program = None
    try:
        for service in services:
            await service.start()
        if main:
            program = asyncio.ensure_future(main())
            program.add_done_callback(lambda _: stop.set())
        await wait_any(stop, *stopping())
    finally:
        await asyncio.gather(*(service.stop() for service in services))
    if program:
        await cancel(program)
        if not program.cancelled():
            program.result()


def _handle_signals(stop: asyncio.Event) -> None:
    loop = asyncio.get_running_loop()
    signals = (signal.SIGINT, signal.SIGTERM)

    def on_signal(*_: object) -> None:
        for number in signals:
            signal.signal(number, signal.SIG_DFL)
        loop.call_soon_threadsafe(stop.set)

    for number in signals:
        try:
            loop.add_signal_handler(number, on_signal)
        except NotImplementedError:  # Windows
            signal.signal(number, on_signal)
