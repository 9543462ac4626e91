"""Runs background work in one instance of a service at a time."""
import asyncio
import time
from collections.abc import Awaitable, Callable

from autobahn.wamp.exception import ApplicationError

from connection import Session, log, stopping

Job = Callable[[int, asyncio.Event], Awaitable[None]]


async def request(session: Session, procedure: str, wait: bool) -> dict:
    """Takes or renews the lease. With wait, the router answers at a change or after a fifth of the duration."""
    sent = time.monotonic()
    try:
        lease = await session.call("wamp.service.lease", procedure, wait=wait)
    except ApplicationError as error:
        if error.error != "wamp.error.unavailable" and not error.error.startswith("wamp.close."):
            log("no lease:", error.error_message())
            await asyncio.sleep(2)
        await asyncio.sleep(0.2)
        return {"held": False, "undecided": True}
    return {**lease, "until": sent + 0.9 * lease["duration"] / 1000}  # a tenth is left for the job to stop


async def while_active(session: Session, procedure: str, job: Job) -> None:
    """Runs job(term, finish) under the lease. The job returns when finish is set, and is canceled at a loss."""
    while not stopping.is_set():
        lease = await request(session, procedure, wait=True)
        if lease["held"] and not lease["release"] and time.monotonic() < lease["until"]:
            await hold(session, procedure, lease, job)
        if lease["held"]:
            await session.call("wamp.service.release", procedure)


async def hold(session: Session, procedure: str, lease: dict, job: Job) -> None:
    finish = asyncio.Event()
    task = asyncio.ensure_future(job(lease["term"], finish))
    try:
        while not task.done():
            renewal = asyncio.create_task(request(session, procedure, wait=not finish.is_set()))
            await asyncio.wait([renewal], timeout=lease["until"] - time.monotonic())
            if not renewal.done():
                break  # the lease has expired
            if renewal.result()["held"] and renewal.result()["term"] == lease["term"]:
                lease = renewal.result()
            elif "undecided" not in renewal.result():
                break
            if lease["release"] or stopping.is_set():
                finish.set()
                await asyncio.wait([task], timeout=0.2)
    finally:
        task.cancel()
        await asyncio.wait([task])
    if not task.cancelled():
        task.result()  # raises the job's exception
