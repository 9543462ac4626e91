"""The procedures."""

from app import pool, service
from logs import log


@service.procedure("com.example.slow_query")
async def slow_query(seconds: float) -> str:
    log.info("querying")
    async with pool.connection() as db:
        await db.execute("SELECT pg_sleep(%s)", [seconds])
    return "done"
