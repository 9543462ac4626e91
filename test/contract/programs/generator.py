"""A pool worker whose procedure streams progressive results. See ../httpstreams_test.go."""

import asyncio
from collections.abc import AsyncIterator

from wamp_service import Service

service = Service()


@service.procedure("com.model.generate")
async def generate(pauses: list[float]) -> AsyncIterator[str]:
    """Yields the caller's tenant and a number after each pause."""
    tenant = service.invocation.attributes["tenant"]
    for number, pause in enumerate(pauses):
        await asyncio.sleep(pause)
        yield f"{tenant} {number}"


service.run()
