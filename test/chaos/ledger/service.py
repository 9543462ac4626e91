"""The service of examples/python with many procedures, whose calls and job write to the ledger."""
import asyncio
import contextlib
import os
import socket

from connection import INSTANCE, Session, run, stopping
from lease import while_active

PROCEDURES = ["com.example.greet", *(f"com.example.book{i}" for i in range(1, int(os.environ["PROCEDURES"])))]


def write(kind: str, term: int) -> None:
    """Blocks until the ledger has answered, as the module sqlite3 does."""
    with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX) as database:
        database.connect(os.environ["LEDGER"])
        database.sendall(f"{INSTANCE} {kind} {term}".encode())
        database.recv(16)


async def job(term: int, finish: asyncio.Event) -> None:
    """Writes at the end of each step. So a process that is paused in a step writes when it goes on."""
    while not finish.is_set():
        await asyncio.sleep(0.05)
        write("job", term)


async def main(session: Session) -> None:
    term = 0

    def on_active(holder: int, details: dict) -> None:
        nonlocal term
        if holder == session.session_id:
            term = details["term"]

    await session.subscribe(on_active, "wamp.service.on_active")

    def book(name: str) -> str:
        write("call", term)
        return f"booked by {INSTANCE}"

    registrations = await asyncio.gather(*(session.register(book, procedure) for procedure in PROCEDURES))
    if "NO_JOB" in os.environ:
        await stopping.wait()
        return
    await while_active(session, PROCEDURES[0], job)  # until SIGTERM

    await asyncio.gather(*(registration.unregister() for registration in registrations))
    await asyncio.sleep(0.05)  # Autobahn sends a result after its handler has returned


asyncio.run(run(main))
