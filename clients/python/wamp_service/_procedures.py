"""Runs the handlers of procedures."""

import asyncio
import contextlib
import inspect
from collections.abc import AsyncGenerator, Callable
from concurrent.futures import Executor
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Any

from autobahn.wamp import message
from autobahn.wamp.exception import ApplicationError
from autobahn.wamp.types import CallResult

from ._errors import CANCELED, CallError, PayloadError
from ._local import LocalSession
from ._session import Session
from ._tasks import in_thread, invoke, log
from ._uris import is_uri

_RUNTIME_ERROR = "wamp.error.runtime_error"
_INVALID_ARGUMENT = "wamp.error.invalid_argument"
_END = object()
# The text of an encoder's error can quote the value, whatever its size.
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


class Procedure:
    """A handler, with its registration in the current session and its open calls in all sessions."""

    def __init__(
        self,
        uri: str,
        handler: Callable[..., Any],
        options: dict[str, Any],
        threads: Executor,
        current: ContextVar[Any],
    ) -> None:
        self.uri = uri
        self.match: str = options["match"]
        self.running: set[asyncio.Task[None]] = set()
        self._handler = handler
        self._options = options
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
        def on_registered(registered: Any) -> None:
            self._session = session
            self._registration = registered.registration
            session.callees[self._registration] = lambda msg, details: self.begin(session, msg, details)

        answer = session.request(lambda request: message.Register(request, self.uri, **self._options), on_registered)
        self._opening = answer
        await answer

    async def close(self, session: Session) -> None:
        if self._opening:
            await asyncio.wait([self._opening])
        if self.is_open(session):
            with contextlib.suppress(CallError):
                await session.request(lambda request: message.Unregister(request, self._registration))

    def begin(self, session: Session | LocalSession, msg: Any, details: dict[str, Any]) -> None:
        """Starts the handler for an INVOCATION, or for the CALL of a LocalSession."""
        invocation = Invocation(msg.procedure or self.uri, details.get("_term", 0), msg.transaction_hash, details)
        task = asyncio.create_task(self._answer(session, msg, invocation))
        self.running.add(task)
        interrupted = False

        def interrupt() -> None:
            nonlocal interrupted
            interrupted = True
            task.cancel()

        session.interrupts[msg.request] = interrupt

        def on_done(_: object) -> None:
            self.running.discard(task)
            del session.interrupts[msg.request]
            try:
                task.result()
            except asyncio.CancelledError as error:
                if interrupted:
                    session.send(_error(msg, CANCELED, ["the handler was canceled"]))
                    return
                # The handler has awaited a canceled task. CANCELED would make a caller repeat an idempotent call.
                log.error("the handler of %s failed", invocation.procedure, exc_info=error)
                session.send(_error(msg, _RUNTIME_ERROR, ["the handler has awaited something that was canceled"]))
            except BaseException as error:  # the handler's error could not be described
                log.error("the handler of %s failed", invocation.procedure, exc_info=error)
                session.send(_error(msg, _RUNTIME_ERROR, ["the handler failed"]))

        task.add_done_callback(on_done)

    async def _answer(self, session: Session | LocalSession, msg: Any, invocation: Invocation) -> None:
        self._current.set(invocation)
        try:
            result = await invoke(self._threads, self._handler, msg.args or (), msg.kwargs or {})
            if inspect.isasyncgen(result) or inspect.isgenerator(result):
                reply = await self._stream(session, msg, result)
            else:
                reply = _yield(msg, result)
        except Exception as error:
            reply = self._failure(msg, invocation, error)
        try:
            session.send(reply)
        except PayloadError as error:
            session.send(self._failure(msg, invocation, error))

    async def _stream(self, session: Session | LocalSession, msg: Any, generator: Any) -> Any:
        """Sends each item as a partial result. A caller that takes none gets a list of all items."""
        items = generator if inspect.isasyncgen(generator) else self._in_threads(generator)
        collected = []
        async with contextlib.aclosing(items):
            async for item in items:
                if session.ended.is_set():
                    break
                if msg.receive_progress:
                    session.send(_yield(msg, item, progress=True))
                else:
                    collected.append(item)
                await session.wait_until_writable()
                await asyncio.sleep(0)  # a generator that never waits must not block renewals of the lease
        return message.Yield(msg.request) if msg.receive_progress else _yield(msg, collected)

    async def _in_threads(self, generator: Any) -> AsyncGenerator[Any, None]:
        try:
            while True:
                item = await in_thread(self._threads, lambda: next(generator, _END))
                if item is _END:
                    return
                yield item
        finally:
            await in_thread(self._threads, generator.close)

    def _failure(self, msg: Any, invocation: Invocation, error: Exception) -> Any:
        if isinstance(error, PayloadError):
            text = f"the answer of {invocation.procedure} cannot be sent: {error}"
            log.error("%s", text)
            return _error(msg, error.error, [text[:_MAX_TEXT]])
        if isinstance(error, CallError) and error.error.startswith("wamp."):
            # The URI describes the handler's own call. The caller must not take it for the fate of this one.
            log.error("the handler of %s failed", invocation.procedure, exc_info=error)
            return _error(msg, _RUNTIME_ERROR, [str(error)], {"cause": error.error})
        if isinstance(error, ApplicationError) and is_uri(error.error):
            return _error(msg, error.error, list(error.args), error.kwargs)
        if isinstance(error, TypeError) and not self._accepts(msg):
            return _error(msg, _INVALID_ARGUMENT, [str(error)])
        log.error("the handler of %s failed", invocation.procedure, exc_info=error)
        return _error(msg, _RUNTIME_ERROR, [f"{type(error).__name__}: {error}"])

    def _accepts(self, msg: Any) -> bool:
        """Reports whether the arguments of a call fit the handler's parameters."""
        try:
            inspect.signature(self._handler).bind(*msg.args or (), **msg.kwargs or {})
        except TypeError:
            return False
        except ValueError:  # the handler has no signature
            pass
        return True


def _yield(msg: Any, value: Any, progress: bool | None = None) -> Any:
    if isinstance(value, CallResult):
        return message.Yield(msg.request, args=list(value.results), kwargs=value.kwresults, progress=progress)
    return message.Yield(msg.request, args=[value], progress=progress)


def _error(msg: Any, uri: str, args: list[Any], kwargs: dict[str, Any] | None = None) -> Any:
    return message.Error(message.Invocation.MESSAGE_TYPE, msg.request, uri, args=args, kwargs=kwargs)
