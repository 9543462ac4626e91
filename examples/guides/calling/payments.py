"""Books each payment once, however often its call is retried. Its audit is slow."""

import asyncio
import contextlib
import sqlite3

from wamp_service import ApplicationError, Service

service = Service()


@service.procedure("com.payments.charge")
def charge(cents: int, key: str | None = None) -> str:
    key = key or service.invocation.transaction_hash
    if not key:
        raise ApplicationError("com.payments.error.missing_key", "pass a key that identifies the payment")
    with contextlib.closing(sqlite3.connect("payments.db")) as db, db:
        db.execute("CREATE TABLE IF NOT EXISTS payments (key TEXT UNIQUE, cents)")
        added = db.execute("INSERT OR IGNORE INTO payments VALUES (?, ?)", (key, cents))
        return "charged" if added.rowcount else "already charged"


@service.procedure("com.payments.audit")
async def audit() -> str:
    await asyncio.sleep(30)
    return "balanced"


@service.procedure("com.payments.refund")
async def refund(cents: int) -> str:
    request_id = service.invocation.details.get("_request_id", "none")
    return f"refunding {cents} cents (request {request_id})"


if __name__ == "__main__":
    service.run()
