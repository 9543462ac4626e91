"""Makes calls and publications, and repeats them where that is safe."""

import asyncio
import math
import random
import secrets
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

from autobahn.wamp import message
from autobahn.wamp.types import CallResult

from ._connection import Connection
from ._errors import CANCELED, NOT_CONNECTED, PAYLOAD_SIZE_EXCEEDED, TIMEOUT, CallError, SessionLostError
from ._local import LocalSession
from ._session import REFUSALS, Session
from ._tasks import wait_any
from ._uris import check_uri

DEFAULT_TIMEOUT = 10.0
_FIRST_BACKOFF = 0.02
_MAX_BACKOFF = 0.5
# A repeat with less time than this would turn a refusal into a timeout, which says less.
_MIN_ATTEMPT = 0.1


@dataclass
class Call:
    uri: str
    args: Sequence[Any]
    kwargs: dict[str, Any]
    idempotent: bool
    timeout: float | None
    transaction_hash: str | None
    on_progress: Callable[[Any], None] | None = None
    # A call that has delivered a partial result is never repeated: the caller would get that result twice.
    progressed: bool = False

    def __post_init__(self) -> None:
        check_uri(self.uri)
        if self.timeout is not None and not 0 < self.timeout < math.inf:
            raise ValueError(f"timeout: {self.timeout!r} is not a positive number of seconds")
        if not isinstance(self.transaction_hash, str | None):
            raise TypeError(f"transaction_hash: {self.transaction_hash!r} is not a string")
        self.transaction_hash = self.transaction_hash or secrets.token_hex(16)


async def perform(connection: Connection, call: Call, local: Callable[[str], LocalSession | None]) -> Any:
    """Returns the result of a call. Without a timeout, repeats end DEFAULT_TIMEOUT after the first failure.

    An attempt goes to the routers unless local returns a session for its URI.
    """
    deadline = None if call.timeout is None else time.monotonic() + call.timeout
    repeat_until = deadline
    backoff = _FIRST_BACKOFF
    failure = None
    while True:
        patience = repeat_until - time.monotonic() if repeat_until else DEFAULT_TIMEOUT
        session = local(call.uri) or await connection.wait(patience)
        if not session:
            raise failure or CallError(NOT_CONNECTED, [connection.failure], not_executed=True)
        try:
            return await _attempt(session, call, deadline)
        except CallError as error:
            repeat = may_repeat(call, error, bool(session.abilities.get("x_marks_refusals")))
            if failure and not failure.not_executed:  # an earlier attempt may have been executed
                error.not_executed = False
            failure = error
            repeat_until = repeat_until or time.monotonic() + DEFAULT_TIMEOUT
            if not repeat or time.monotonic() + _MIN_ATTEMPT >= repeat_until:
                raise
        await asyncio.sleep(min(random.uniform(backoff / 2, backoff), repeat_until - time.monotonic() - _MIN_ATTEMPT))
        backoff = min(2 * backoff, _MAX_BACKOFF)


async def publish(connection: Connection, topic: str, args: Sequence[Any], kwargs: dict[str, Any]) -> None:
    """Publishes an event. If the session closes before the event is sent, it waits for the next session."""

    def build(request: int) -> Any:
        return message.Publish(request, topic, args=list(args), kwargs=kwargs, acknowledge=True)

    deadline = time.monotonic() + DEFAULT_TIMEOUT
    while time.monotonic() < deadline:
        session = await connection.wait(deadline - time.monotonic())
        if not session:
            break
        try:
            await session.request(build)
            return
        except SessionLostError as error:
            if not error.not_executed:
                raise
        await wait_any(session.ended, timeout=deadline - time.monotonic())
    raise CallError(NOT_CONNECTED, [connection.failure], not_executed=True)


def may_repeat(call: Call, error: CallError, marks_refusals: bool) -> bool:
    if call.progressed or error.error == PAYLOAD_SIZE_EXCEEDED:
        return False
    if error.not_executed:
        return True
    perhaps_refused = error.error in REFUSALS and not marks_refusals
    return call.idempotent and (isinstance(error, SessionLostError) or error.error == CANCELED or perhaps_refused)


async def _attempt(session: Session | LocalSession, call: Call, deadline: float | None) -> Any:
    remaining = None if deadline is None else deadline - time.monotonic()
    request = 0

    def build(request_id: int) -> Any:
        nonlocal request
        request = request_id
        return message.Call(
            request_id,
            call.uri,
            args=list(call.args),
            kwargs=call.kwargs,
            timeout=None if remaining is None else wire_timeout(remaining, session.abilities.get("x_timeout_unit")),
            receive_progress=True if call.on_progress else None,
            transaction_hash=call.transaction_hash,
        )

    def on_answer(result: Any) -> None:
        if result.progress and call.on_progress:
            call.progressed = True
            call.on_progress(_value(result))

    answer = session.request(build, on_answer)
    try:
        await asyncio.wait([answer], timeout=remaining)
    finally:
        if answer.cancel():
            session.send(message.Cancel(request))
    if answer.cancelled():
        raise CallError(TIMEOUT, [f"no result from {call.uri} within {call.timeout:g} s"])
    return _value(answer.result())


def wire_timeout(seconds: float, unit: str | None) -> int:
    """Returns the option timeout in the router's unit. It is never 0, which means no timeout."""
    return max(1, math.ceil(seconds if unit == "s" else seconds * 1000))


def _value(result: Any) -> Any:
    """Returns the only value of a RESULT, or a CallResult if it has several, as Autobahn does."""
    args = result.args or []
    if len(args) <= 1 and not result.kwargs:
        return args[0] if args else None
    several = CallResult(*args)
    several.kwresults = result.kwargs or {}
    return several
