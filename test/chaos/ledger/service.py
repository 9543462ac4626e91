"""The service of examples/python with many procedures, whose calls and job write to the ledger."""

import asyncio
import contextlib
import os
import socket

from wamp_service import Lease, Service

service = Service()


def write(kind: str, term: int) -> None:
    """Blocks until the ledger has answered, as the module sqlite3 does."""
    with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX) as database:
        database.connect(os.environ["LEDGER"])
        database.sendall(f"{service.instance} {kind} {term}".encode())
        database.recv(16)


async def job(lease: Lease) -> None:
    """Writes at the end of each step, so a process that is paused during a step writes when it resumes."""
    while not lease.finishing:
        await asyncio.sleep(0.05)
        write("job", lease.term)


def book(name: str) -> str:
    write("call", service.term)
    return f"booked by {service.instance}"


service.procedure("com.example.greet")(book)
for i in range(1, int(os.environ["PROCEDURES"])):
    service.procedure(f"com.example.book{i}")(book)
if "NO_JOB" not in os.environ:
    service.job(job)
service.run()
