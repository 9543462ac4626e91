"""Runs the handlers of procedures."""

import asyncio
import contextlib
import inspect
from collections.abc import AsyncGenerator, Callable, Mapping, Sequence
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Any

from autobahn.wamp.exception import ApplicationError
from autobahn.wamp.types import CallResult

from . import _json, _traces
from ._errors import CANCELED, INVALID_ARGUMENT, CallError, PayloadError
from ._json import Message
from ._local import LocalSession
from ._session import Session
from ._tasks import log
from ._threads import Threads, Worker
from ._types import MismatchError, Parameters
from ._uris import is_uri

_RUNTIME_ERROR = "wamp.error.runtime_error"
_END = object()
# The text of an encoder's or validator's error can quote the value, whatever its size.
_MAX_TEXT = 300


@dataclass(frozen=True)
class Invocation:
    """The call that a handler is answering."""

    procedure: str
    """The URI that was called, also if the handler has registered a pattern."""
    term: int
    """The term in which the router delivered the call, or 0 if the procedure has none."""
    transaction_hash: str | None
    """The same in each repeat of a call."""
    details: dict[str, Any]
    """All details of the INVOCATION, such as caller_authid."""
    canceled: bool = False
    """Becomes true when the caller gives up or the session ends. An async handler is also canceled."""


@dataclass(frozen=True)
class ProcedureDeclaration:
    uri: str
    match: str
    handler: Callable[..., Any]
    options: dict[str, Any]  # of REGISTER


class Procedure:
    """A handler, with its registration in the current session and its open calls in all sessions."""

    def __init__(
        self, declaration: ProcedureDeclaration, validate: bool, threads: Threads, current: ContextVar[Any]
    ) -> None:
        self.uri = declaration.uri
        self.match = declaration.match
        self.running: set[asyncio.Task[None]] = set()
        self._handler = declaration.handler
        self._options = declaration.options
        self._parameters = Parameters(self.uri, self._handler) if validate else None
        self._threads = threads
        self._current = current
        self._session: Session | None = None  # to which _registration belongs
        self._registration = 0
        self._opening: asyncio.Future[Any] | None = None  # the answer to the latest REGISTER

    def __str__(self) -> str:
        return f"register {self.uri}"

    def is_open(self, session: Session) -> bool:
        return self._session is session and self._registration in session.callees

    async def open(self, session: Session) -> None:
        def on_registered(registered: Message, _: int) -> None:
            self._session = session
            self._registration = registered[2]
            session.callees[self._registration] = lambda msg, _: self.begin(session, msg)

        self._opening = session.request(_json.REGISTER, _json.fields(self._options, self.uri), on_registered).answer
        await self._opening

    async def close(self, session: Session) -> None:
        if self._opening:
            await asyncio.wait([self._opening])
        if self.is_open(session):
            with contextlib.suppress(CallError):
                await session.request(_json.UNREGISTER, _json.fields(self._registration)).answer

    def begin(self, session: Session | LocalSession, msg: Message) -> None:
        """Starts the handler for an INVOCATION."""
        request: int = msg[1]
        details = msg[3]
        procedure = details.get("procedure") or self.uri
        invocation = Invocation(procedure, details.get("_term", 0), details.get("transaction_hash"), details)
        task = asyncio.create_task(self._answer(session, msg, invocation))
        self.running.add(task)

        def interrupt() -> None:
            if not invocation.canceled:  # a second cancellation would interrupt the handler's cleanup
                object.__setattr__(invocation, "canceled", True)
                task.cancel()

        session.interrupts[request] = interrupt

        def on_done(_: object) -> None:
            self.running.discard(task)
            del session.interrupts[request]
            try:
                task.result()
            except asyncio.CancelledError as error:
                if invocation.canceled:
                    session.send(_json.ERROR, request, _error(CANCELED, ["the handler was canceled"]))
                    return
                # The handler has awaited a canceled task. CANCELED would make a caller repeat an idempotent call.
                log.error("the handler of %s failed", procedure, exc_info=error)
                text = "the handler has awaited something that was canceled"
                session.send(_json.ERROR, request, _error(_RUNTIME_ERROR, [text]))
            except BaseException as error:  # the handler's error could not be described
                log.error("the handler of %s failed", procedure, exc_info=error)
                session.send(_json.ERROR, request, _error(_RUNTIME_ERROR, ["the handler failed"]))

        task.add_done_callback(on_done)

    async def _answer(self, session: Session | LocalSession, msg: Message, invocation: Invocation) -> None:
        self._current.set(invocation)
        try:
            with _traces.handling(invocation.procedure, "SERVER", invocation.details):
                session.send(_json.YIELD, msg[1], await self._result(session, msg, invocation))
        except Exception as error:
            try:
                session.send(_json.ERROR, msg[1], self._failure(msg, invocation, error))
            except PayloadError as unsendable:
                session.send(_json.ERROR, msg[1], self._failure(msg, invocation, unsendable))

    async def _result(self, session: Session | LocalSession, msg: Message, invocation: Invocation) -> bytes:
        """Runs the handler, and returns the fields of its final YIELD."""
        args, kwargs = _json.arguments(msg, 4)
        if self._parameters:
            args, kwargs = self._parameters.convert(args, kwargs)
        with contextlib.closing(Worker(self._threads, self, invocation.transaction_hash)) as worker:
            result = await worker.invoke(self._handler, args, kwargs)
            if inspect.isgenerator(result):
                result = _in_thread(worker, result)
            if inspect.isasyncgen(result):
                return await _stream(session, msg[1], invocation, result)
            return b",{}" + _payload(result)

    def _failure(self, msg: Message, invocation: Invocation, error: Exception) -> bytes:
        """Returns the fields of the ERROR for an exception. It raises PayloadError."""
        if isinstance(error, PayloadError):
            text = f"the answer of {invocation.procedure} cannot be sent: {error}"
            log.error("%s", text)
            return _error(error.error, [text[:_MAX_TEXT]])
        if isinstance(error, CallError) and error.error.startswith("wamp."):
            # The URI describes the handler's own call. The caller must not take it for the fate of this one.
            log.error("the handler of %s failed", invocation.procedure, exc_info=error)
            return _error(_RUNTIME_ERROR, [str(error)], {"cause": error.error})
        if isinstance(error, ApplicationError) and is_uri(error.error):
            return _error(error.error, error.args, error.kwargs)
        if isinstance(error, MismatchError) or (isinstance(error, TypeError) and not self._accepts(msg)):
            return _error(INVALID_ARGUMENT, [str(error)[:_MAX_TEXT]])
        log.error("the handler of %s failed", invocation.procedure, exc_info=error)
        return _error(_RUNTIME_ERROR, [f"{type(error).__name__}: {error}"])

    def _accepts(self, msg: Message) -> bool:
        """Reports whether the arguments of a call fit the handler's parameters."""
        args, kwargs = _json.arguments(msg, 4)
        try:
            inspect.signature(self._handler).bind(*args, **kwargs)
        except TypeError:
            return False
        except ValueError:  # the handler has no signature
            pass
        return True


async def _stream(
    session: Session | LocalSession, request: int, invocation: Invocation, items: AsyncGenerator[Any, Any]
) -> bytes:
    """Sends each item as a partial result. A caller that takes none gets a list of all items."""
    progressive = invocation.details.get("receive_progress")
    collected = []
    async with contextlib.aclosing(items):
        async for item in items:
            if invocation.canceled:  # the generator has caught its cancellation
                raise asyncio.CancelledError
            if progressive:
                session.send(_json.YIELD, request, b',{"progress":true}' + _payload(item))
            else:
                collected.append(item)
            await session.wait_until_writable()
            await asyncio.sleep(0)  # a generator that never waits must not block renewals of the lease
    return b",{}" if progressive else b",{}" + _payload(collected)


async def _in_thread(worker: Worker, generator: Any) -> AsyncGenerator[Any, None]:
    try:
        while True:
            item = await worker.run(lambda: next(generator, _END))
            if item is _END:
                return
            yield item
    finally:
        await worker.run(generator.close)


def _payload(value: Any) -> bytes:
    if isinstance(value, CallResult):
        return _json.payload(value.results, value.kwresults)
    return _json.payload([value])


def _error(uri: str, args: Sequence[Any], kwargs: Mapping[str, Any] | None = None) -> bytes:
    return _json.fields({}, uri) + _json.payload(args, kwargs)
