"""Prints each event of com.example.greeting once, also across reconnects. See docs/events.md."""
import asyncio
import contextlib

from connection import Session, log, run, stopping

position = ""  # outlives the session; empty is the present


async def main(session: Session) -> None:
    global position
    published = asyncio.Event()
    subscription = await session.subscribe(lambda *args, **kwargs: published.set(), "com.example.greeting")
    while not stopping.is_set():
        published.clear()
        page = await session.call("wamp.subscription.get_events", subscription.id, position=position)
        if not position:
            log("following")
        if page.kwresults["gap"]:
            log("events may be missing")
        for event in page.results:
            log("event", *event.get("args", []))
        position = page.kwresults["position"]
        if not page.results:
            with contextlib.suppress(asyncio.TimeoutError):
                await asyncio.wait_for(published.wait(), 5)


asyncio.run(run(main))
