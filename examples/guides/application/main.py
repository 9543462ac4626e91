"""Opens the database before the first call, and closes it after the last."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import handlers  # noqa: F401
from app import pool, service
from health import serve_health


@asynccontextmanager
async def lifespan() -> AsyncIterator[None]:
    async with await serve_health(), pool:
        await pool.wait()  # fails if the database does not answer
        yield


if __name__ == "__main__":
    service.run(lifespan=lifespan)
