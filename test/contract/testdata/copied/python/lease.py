"""Runs background work in one instance of a service at a time."""
import asyncio
import contextlib
import time
from collections.abc import Awaitable, Callable

from autobahn.wamp.exception import ApplicationError

from connection import Session, first_of, log, stopping


async def request(session: Session, procedure: str) -> dict | None:
    """Takes or renews the lease. The router answers at a change, or after a fifth of the lease's duration."""
    sent = time.monotonic()
    try:
        lease = await asyncio.shield(session.call("wamp.service.lease", procedure, wait=True))
    except ApplicationError as error:
        if not session.is_attached():
            raise
        log("no lease:", error.error_message())
        await asyncio.sleep(2)
        return None
    lease["until"] = sent + 0.9 * lease["duration"] / 1000  # a tenth is left for the job to stop
    return lease if lease["held"] and time.monotonic() < lease["until"] else None


async def renew(session: Session, procedure: str, lease: dict | None, finish: asyncio.Event) -> None:
    """Returns when the lease is lost."""
    with contextlib.suppress(asyncio.TimeoutError):
        while lease:
            if lease["release"] or stopping.is_set():
                finish.set()
            lease = await asyncio.wait_for(request(session, procedure), lease["until"] - time.monotonic())


async def while_active(session: Session, procedure: str, job: Callable[[int, asyncio.Event], Awaitable[None]]) -> None:
    """Runs job(term, finish) under the lease. The job returns when finish is set, and is canceled at a loss."""
    while not stopping.is_set():
        lease = await request(session, procedure)
        if lease:
            finish = asyncio.Event()
            await first_of(job(lease["term"], finish), renew(session, procedure, lease, finish))
            await session.call("wamp.service.release", procedure)
