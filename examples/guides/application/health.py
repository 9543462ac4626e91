"""Answers the liveness probe, for as long as the event loop runs."""

import asyncio
import contextlib
import os


async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.closing(writer), contextlib.suppress(asyncio.TimeoutError, EOFError, OSError):
        await asyncio.wait_for(reader.readuntil(b"\r\n\r\n"), 5)
        writer.write(b"HTTP/1.0 200 OK\r\n\r\n")


async def serve_health() -> asyncio.Server:
    return await asyncio.start_server(answer, os.environ.get("HEALTH_HOST"), 8000)
