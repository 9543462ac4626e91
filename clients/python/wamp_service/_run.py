"""The time from one start of a Service to its stop."""

import asyncio
import contextlib
from collections.abc import Callable, Iterator
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any

from . import _json
from ._calls import Call
from ._connection import Connection
from ._errors import NOT_CONNECTED, CallError, SessionLostError
from ._events import Subscription, SubscriptionDeclaration
from ._jobs import Job, Jobs, Lease
from ._local import LocalSession
from ._procedures import Invocation, Procedure, ProcedureDeclaration
from ._publications import Publication, Publisher
from ._session import Session
from ._settings import Settings
from ._tasks import cancel, log, wait_any
from ._threads import Threads

_FIRST_BACKOFF = 0.1
_MAX_BACKOFF = 2.0
# A stopped service refuses a call after this pause, so that a loop of calls cannot block the event loop.
_STOPPED_PAUSE = 0.1
_UNAVAILABLE = "wamp.error.unavailable"


@dataclass
class Declarations:
    """What each run of a Service serves."""

    validate: bool
    threads: int
    procedures: dict[tuple[str, str], ProcedureDeclaration] = field(default_factory=dict)  # by URI and match
    subscriptions: dict[tuple[str, str], SubscriptionDeclaration] = field(default_factory=dict)
    jobs: list[Callable[[Lease], Any]] = field(default_factory=list)


class Run:
    """All state that belongs to an event loop. A Service has a new Run for each start."""

    def __init__(self, settings: Settings, declarations: Declarations, current: ContextVar[Any]) -> None:
        self.connection = Connection(settings, self._serve)
        self.loop: asyncio.AbstractEventLoop | None = None  # set by start
        self.task: asyncio.Task[None] | None = None  # set by start, and done when the service has stopped
        self.ready = asyncio.Event()
        self.stopping = asyncio.Event()
        self._declarations = declarations
        self._current = current
        self._publisher = Publisher(self.connection)
        # Not the loop's default executor: that one resolves host names, which busy handlers must not delay.
        self._threads = Threads(declarations.threads, "wamp-handler")
        self._procedures: dict[tuple[str, str], Procedure] = {}
        self._subscriptions: list[Subscription] = []
        self._jobs: Jobs | None = None
        self._requests = 0  # the open calls, streams and publications
        self._requests_ended = asyncio.Event()  # set when the last one ends after _closed
        self._unregistered = False  # from the moment at which a stopping service begins to unregister
        self._closed = False  # jobs and handlers have finished, and new calls are refused

    @property
    def active(self) -> bool:
        """Whether the run has started and not yet stopped."""
        return self.task is not None and not self.task.done() and not self.task.get_loop().is_closed()

    def start(self, loop: asyncio.AbstractEventLoop) -> None:
        declared = self._declarations
        if declared.jobs and not declared.procedures:
            raise ValueError("a job needs a procedure, which names the WampService whose lease it takes")
        shared = (declared.validate, self._threads, self._current)
        self._procedures = {key: Procedure(procedure, *shared) for key, procedure in declared.procedures.items()}
        self._subscriptions = [Subscription(subscription, *shared) for subscription in declared.subscriptions.values()]
        if declared.jobs:
            self._jobs = Jobs([Job(function) for function in declared.jobs], self._current, self.stopping)
        self.loop = loop
        self.task = loop.create_task(self._run())

    async def stop(self) -> None:
        self.stopping.set()
        if self.task and self.active:
            await asyncio.shield(self.task)

    async def call(self, call: Call) -> Any:
        await self._check_running()
        with self._open_request():
            return await call.perform(self.connection, self._local_session)

    async def publish(self, publication: Publication) -> None:
        await self._check_running()
        with self._open_request():
            await self._publisher.publish(publication)

    async def _check_running(self) -> None:
        if not self.task:
            raise RuntimeError("the Service is not started: use run(main), start() or async with")
        if self._closed or not self.active:
            await asyncio.sleep(_STOPPED_PAUSE)
            raise CallError(NOT_CONNECTED, ["the service has stopped"], not_executed=True)

    @contextlib.contextmanager
    def _open_request(self) -> Iterator[None]:
        """Keeps the connection open until the request has ended."""
        self._requests += 1
        try:
            yield
        finally:
            self._requests -= 1
            if self._closed and not self._requests:
                self._requests_ended.set()

    async def _run(self) -> None:
        connecting = asyncio.create_task(self.connection.run())
        try:
            # Calls are served until the jobs have returned, because no standby takes over before then.
            await (self._jobs.run() if self._jobs else self.stopping.wait())
            await self._hand_over()
            await self._finish_handlers()
            self._closed = True
            self.connection.shorten_waits()
            if self._requests:
                await self._requests_ended.wait()
            await self.connection.leave()
        finally:
            self._closed = True
            await cancel(connecting)
            self._threads.close()

    async def _hand_over(self) -> None:
        """Serves on until a standby has taken over. Without one, the router answers at once."""
        session = self.connection.session
        if session and session.callees and session.dealer_has("service_leave"):
            with contextlib.suppress(CallError):  # unregistering hands over too, with a longer pause
                await session.request(_json.CALL, _json.fields({}, "wamp.service.leave")).answer

    def _local_session(self, uri: str) -> LocalSession | None:
        """Returns a session for a handler's call to a procedure that this service has unregistered, or None."""
        if not self._unregistered:
            return None
        outer = self._current.get()
        procedure = self._procedures.get((uri, "exact"))
        if not procedure or not isinstance(outer, Invocation):
            return None
        return LocalSession(procedure.begin, outer.term, self.connection.max_message_size)

    async def _finish_handlers(self) -> None:
        self._unregistered = True
        for subscription in self._subscriptions:
            subscription.close()
        session = self.connection.session
        if session:
            await asyncio.gather(*(procedure.close(session) for procedure in self._procedures.values()))
        while True:
            running = [task for handler in self._handlers() for task in handler.running]
            if not running:
                return
            await asyncio.wait(running)

    async def _serve(self, session: Session) -> None:
        """Registers and subscribes everything, and again what the router has refused or removed."""
        backoff = _FIRST_BACKOFF
        refusals: dict[object, str] = {}  # the URI of each handler's last refusal
        try:
            while not self.stopping.is_set():
                session.revoked.clear()
                missing = [handler for handler in self._handlers() if not handler.is_open(session)]
                await asyncio.gather(*(_open(handler, session, refusals) for handler in missing))
                self._offer(session, refusals)
                if all(handler.is_open(session) for handler in missing):
                    if missing:
                        log.info("ready (procedures: %d, topics: %d)", len(self._procedures), len(self._subscriptions))
                    self.ready.set()
                    await session.revoked.wait()
                    log.warning("the router has removed a registration or subscription")
                    self._withdraw()
                await wait_any(self.stopping, timeout=backoff)
                backoff = min(2 * backoff, _MAX_BACKOFF)
        finally:
            self._withdraw()

    def _offer(self, session: Session, refusals: dict[object, str]) -> None:
        """Lets the jobs ask for the lease, unless a registration is only delayed: it may be the one with the lease."""
        procedures = self._procedures.values()
        if self._jobs and all(p.is_open(session) or refusals.get(p) != _UNAVAILABLE for p in procedures):
            self._jobs.offer(session, [procedure for procedure in procedures if procedure.is_open(session)])

    def _withdraw(self) -> None:
        self.ready.clear()
        if self._jobs:
            self._jobs.offer(None, [])

    def _handlers(self) -> list[Procedure | Subscription]:
        return [*self._subscriptions, *self._procedures.values()]


async def _open(handler: Procedure | Subscription, session: Session, refusals: dict[object, str]) -> None:
    try:
        await handler.open(session)
    except SessionLostError:
        pass
    except CallError as error:
        if refusals.get(handler) != error.error:
            log.warning("cannot %s, and will try again: %s", handler, error)
        refusals[handler] = error.error
