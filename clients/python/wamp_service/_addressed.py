"""Calls one specific callee of a shared registration (a worker of a pool) by its instance name, or all of them.

The router lists the workers, and each then gets a call that names its session.
docs/wamp.md#extensions has the protocol.
"""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from ._calls import FIND_CALLEES, Call
from ._connection import Connection
from ._errors import CallError
from ._tasks import cancel

# The longest transaction hash for a call to all callees. Routers take no transaction hash of more than 256 bytes, and
# call_all appends a dot and a session id of up to 16 digits.
_MAX_CALL_ALL_HASH = 256 - 17


@dataclass(frozen=True)
class Outcome:
    """The result or error of the call to one worker in Service.call_all."""

    instance: str
    """The worker's name. It is empty if the worker has none, and need not be unique."""
    session: int
    """The id of the worker's session."""
    result: Any = None
    """The worker's result, as Service.call would return it, or None after an error."""
    error: CallError | None = None
    """The error that Service.call would raise for this worker, or None."""


def check_call_all_hash(transaction_hash: str | None) -> None:
    """Raises ValueError if the hash is too long for call_all to append a worker's session id."""
    size = len((transaction_hash or "").encode(errors="surrogatepass"))
    if size > _MAX_CALL_ALL_HASH:
        limit = f"call_all takes at most {_MAX_CALL_ALL_HASH}, because it appends each worker's session"
        raise ValueError(f"transaction_hash has {size} bytes: {limit}")


async def call_instance(call: Call, connection: Connection) -> Any:
    """Looks up the callee whose instance name is call.instance, calls it, and returns the result."""
    [callee] = await _find_callees(call, connection)
    call.address(callee["session"])
    return await call.perform(connection, _never_local)


async def call_all(call: Call, connection: Connection, convert: Callable[[Any], Any]) -> list[Outcome]:
    """Sends a copy of call to every callee. convert is applied to each result, and may raise CallError."""

    async def call_worker(instance: str, session: int) -> Outcome:
        try:
            return Outcome(instance, session, convert(await call.copy_for(session).perform(connection, _never_local)))
        except CallError as error:
            return Outcome(instance, session, error=error)

    callees = await _find_callees(call, connection)
    parts = [asyncio.create_task(call_worker(callee["instance"], callee["session"])) for callee in callees]
    try:
        return await asyncio.gather(*parts)
    finally:
        await cancel(*parts)


async def _find_callees(call: Call, connection: Connection) -> list[dict[str, Any]]:
    """Starts the call's timeout, and returns the procedure's callees, filtered by call.instance if that is set."""
    call.begin()
    selection = {} if call.instance is None else {"instance": call.instance}
    find = Call(
        call.codec, FIND_CALLEES, [call.uri], selection, idempotent=True, timeout=call.timeout, transaction_hash=None
    )
    try:
        callees: list[dict[str, Any]] = await find.perform(connection, _never_local)
    except CallError as error:
        error.not_executed = True
        raise
    call.postpone(find.postponed)
    return callees


def _never_local(uri: str) -> None:
    """Returns None, so that the call goes to a router and never runs in-process: it may target another callee."""
