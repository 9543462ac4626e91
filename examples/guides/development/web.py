"""A web application that also serves the greeter. FastAPI takes the same lifespan."""

import contextlib
from collections.abc import AsyncIterator

from greeter import service
from starlette.applications import Starlette


@contextlib.asynccontextmanager
async def lifespan(_: Starlette) -> AsyncIterator[None]:
    async with service:
        yield


app = Starlette(lifespan=lifespan)
