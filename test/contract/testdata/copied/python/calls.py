"""Makes calls in whichever session is open, and repeats them where that is safe."""
import asyncio
import time

from autobahn.exception import Disconnected
from autobahn.wamp.exception import ApplicationError, TransportLost
from autobahn.wamp.types import CallOptions

import connection

# With these errors no callee has executed the call.
NOT_EXECUTED = {"wamp.error.no_such_procedure", "wamp.error.no_available_callee", "wamp.error.unavailable"}


async def call(procedure: str, *args: object, idempotent: bool = False, timeout: float = 10) -> object:
    """Calls a procedure. A call that was lost may have been executed, so it is repeated only if idempotent."""
    deadline = time.monotonic() + timeout
    failure: Exception = TransportLost("not connected")
    while (remaining := deadline - time.monotonic()) > 0:
        session = connection.current
        if session and session.is_attached():
            try:
                return await session.call(procedure, *args, options=CallOptions(timeout=int(remaining * 1000) + 1))
            except Disconnected as error:  # the call was not sent
                failure = TransportLost(str(error))
            except ApplicationError as error:
                lost = error.error == "wamp.error.canceled" or error.error.startswith("wamp.close.")
                if not (error.error in NOT_EXECUTED or idempotent and lost):
                    raise
                failure = error
        await asyncio.sleep(0.1)
    raise failure
