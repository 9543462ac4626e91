"""An instance of the ledger service, with the connection and lease of examples/python."""
import asyncio
import contextlib
import os

from connection import INSTANCE, Session, run
from lease import while_active


async def write(kind: str, term: int) -> None:
    with contextlib.suppress(OSError):
        reader, writer = await asyncio.open_unix_connection(os.environ["LEDGER"])
        with contextlib.closing(writer):
            writer.write(f"{INSTANCE} {kind} {term}".encode())
            await reader.read()


async def job(term: int, finish: asyncio.Event) -> None:
    while not finish.is_set():
        await write("job", term)
        await asyncio.sleep(0.05)


async def main(session: Session) -> None:
    term = 0

    def on_active(holder: int, details: dict) -> None:
        nonlocal term
        if holder == session.session_id:
            term = details["term"]

    await session.subscribe(on_active, "wamp.service.on_active")

    async def book() -> str:
        await write("call", term)
        return INSTANCE

    await asyncio.gather(*(session.register(book, f"com.ledger.p{i}") for i in range(int(os.environ["PROCEDURES"]))))
    await while_active(session, "com.ledger.p0", job)


asyncio.run(run(main))
