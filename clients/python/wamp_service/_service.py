"""The class Service."""

import asyncio
import contextlib
import functools
import logging
import signal
import ssl
from collections.abc import AsyncGenerator, AsyncIterator, Awaitable, Callable, Coroutine, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextvars import ContextVar
from typing import Any, Literal, TypeVar

from autobahn.asyncio.wamp import ApplicationSession

from . import _settings
from ._calls import DEFAULT_TIMEOUT, Call, perform, publish
from ._connection import Connection
from ._errors import NOT_CONNECTED, CallError, SessionLostError
from ._events import Event, Subscription
from ._jobs import Job, Jobs, Lease
from ._local import LocalSession
from ._procedures import Invocation, Procedure
from ._session import Session
from ._tasks import cancel, log, wait_any
from ._uris import check_uri

Match = Literal["exact", "prefix", "wildcard"]
Policy = Literal["single", "first", "last", "roundrobin", "random"]
Handler = TypeVar("Handler", bound=Callable[..., Any])
JobFunction = TypeVar("JobFunction", bound=Callable[[Lease], Any])
Result = TypeVar("Result")

_FIRST_BACKOFF = 0.1
_MAX_BACKOFF = 2.0
# A stopped service refuses a call after this pause, so that a loop of calls cannot block the event loop.
_STOPPED_PAUSE = 0.1


class Service:
    """One instance of a service, or a caller: a connection to the routers with its procedures, subscriptions and jobs.

    An argument that is left out is read from the environment: WAMP_ADDRESS, WAMP_REALM, INSTANCE, WAMP_AUTHID and so
    on. A bad setting raises ValueError. Times are in seconds. With spread=False, addresses are tried in their order.
    `tls` replaces the three files of TLS. `threads` is the number of synchronous handlers that can run at once.
    `max_message_size` is the size in bytes of the largest message that is sent; it should be the routers' limit.

    The jobs of a Service share one lease, so create a Service for each WampService that has jobs.
    """

    def __init__(
        self,
        address: str | Sequence[str] | None = None,
        *,
        realm: str | None = None,
        instance: str | None = None,
        authid: str | None = None,
        authmethod: str | None = None,
        ticket_file: str | None = None,
        secret_file: str | None = None,
        ca_file: str | None = None,
        cert_file: str | None = None,
        key_file: str | None = None,
        tls: ssl.SSLContext | None = None,
        server_name: str | None = None,
        silence_timeout: float | None = None,
        redial_after: float | None = None,
        spread: bool = True,
        threads: int = 32,
        max_message_size: int = 16 << 20,
    ) -> None:
        settings = _settings.Settings(
            addresses=_settings.addresses(address),
            realm=realm or _settings.variable("WAMP_REALM") or "realm1",
            instance=_settings.instance(instance),
            login=_settings.login(authid, authmethod, ticket_file, secret_file),
            tls=(lambda: tls) if tls else functools.partial(_settings.tls, ca_file, cert_file, key_file),
            server_name=server_name or _settings.variable("WAMP_SERVER_NAME"),
            silence_timeout=_settings.seconds(silence_timeout, "silence_timeout", "WAMP_SILENCE_TIMEOUT"),
            redial_after=_settings.seconds(redial_after, "redial_after", "WAMP_REDIAL_AFTER") or 0.5,
            spread=spread,
            max_message_size=_settings.positive_integer(max_message_size, "max_message_size"),
        )
        if _settings.has_tls_files(ca_file, cert_file, key_file):  # loading the system's authorities is slow
            settings.tls()  # reports bad files now
        self.instance = settings.instance
        """The name of this instance in the status of its WampService."""
        self._max_message_size = settings.max_message_size
        self._connection = Connection(settings, self._serve)
        # Not the loop's default executor: that one resolves host names, which busy handlers must not delay.
        self._threads = ThreadPoolExecutor(threads, "wamp-handler")
        self._current: ContextVar[Invocation | Event | Lease | None] = ContextVar("wamp_service", default=None)
        self._procedures: dict[tuple[str, str], Procedure] = {}
        self._subscriptions: dict[tuple[str, str], Subscription] = {}
        self._declared_jobs: list[Job] = []
        self._jobs: Jobs | None = None
        self._requests: set[asyncio.Future[Any]] = set()  # one for each open call, stream and publication
        self._running: asyncio.Task[None] | None = None
        self._ready = asyncio.Event()
        self._stopping = asyncio.Event()
        self._unregistered = False  # from the moment at which a stopping service begins to unregister
        self._closed = False  # jobs and handlers have finished, and new calls are refused

    def procedure(
        self, uri: str, *, match: Match = "exact", invoke: Policy | None = None, concurrency: int | None = None
    ) -> Callable[[Handler], Handler]:
        """Returns a decorator that registers a handler in each session.

        A handler that is not async runs in a thread. A generator streams its items as partial results. Raise
        ApplicationError to answer with an error URI of your own. concurrency is the most calls that the routers give
        this handler at once.
        """
        check_uri(uri, match)
        if invoke not in (None, "single", "first", "last", "roundrobin", "random"):
            raise ValueError(f"invoke: {invoke!r} is not single, first, last, roundrobin or random")
        if concurrency is not None:
            _settings.positive_integer(concurrency, "concurrency")

        def declare(handler: Handler) -> Handler:
            options = {"match": match, "invoke": invoke, "concurrency": concurrency}
            self._declare(self._procedures, Procedure(uri, handler, options, self._threads, self._current))
            return handler

        return declare

    def subscribe(
        self,
        topic: str,
        *,
        match: Match = "exact",
        resume: bool | str = False,
        on_gap: Callable[[], Any] | None = None,
    ) -> Callable[[Handler], Handler]:
        """Returns a decorator that subscribes a handler in each session. The handler gets one event at a time.

        With resume, it also gets the events of the topic's history that it has missed during a reconnect. Pass a saved
        Event.position instead of True to begin there. on_gap is called if events may be missing.
        """
        check_uri(topic, match)
        position = resume if isinstance(resume, str) else "" if resume else None
        if on_gap and position is None:
            raise ValueError("on_gap needs resume")

        def declare(handler: Handler) -> Handler:
            subscription = Subscription(topic, match, handler, position, on_gap, self._threads, self._current)
            self._declare(self._subscriptions, subscription)
            return handler

        return declare

    def job(self, function: JobFunction) -> JobFunction:
        """Runs function(lease) while this instance is active in the WampService of its first procedure.

        The job has to return when lease.finishing is true. It is canceled if the lease is lost. A job that is not
        async runs in a thread. A job that fails or returns by itself is started again after a pause.
        """
        self._check_not_started()
        self._declared_jobs.append(Job(function))
        return function

    async def call(
        self,
        uri: str,
        /,
        *args: Any,
        idempotent: bool = False,
        timeout: float | None = DEFAULT_TIMEOUT,
        transaction_hash: str | None = None,
        kwargs: Mapping[str, Any] | None = None,
        **more: Any,
    ) -> Any:
        """Calls a procedure and returns its result, or raises CallError.

        A call that was not executed is repeated until the timeout. With idempotent, so is a call whose callee or router
        was lost. Keyword arguments that have the name of an option go into kwargs.
        """
        call = Call(uri, args, {**(kwargs or {}), **more}, idempotent, timeout, transaction_hash)
        async with self._open_request():
            return await perform(self._connection, call, self._local_session)

    async def stream(
        self,
        uri: str,
        /,
        *args: Any,
        idempotent: bool = False,
        timeout: float | None = None,
        transaction_hash: str | None = None,
        kwargs: Mapping[str, Any] | None = None,
        **more: Any,
    ) -> AsyncGenerator[Any, None]:
        """Calls a procedure, and yields its partial results and then its result, unless that is None.

        The call is not repeated once it has yielded. Closing the generator cancels the call.
        """
        items: asyncio.Queue[Any] = asyncio.Queue()
        call = Call(uri, args, {**(kwargs or {}), **more}, idempotent, timeout, transaction_hash, items.put_nowait)
        await self._check_running()
        calling = asyncio.create_task(perform(self._connection, call, self._local_session))
        self._requests.add(calling)
        calling.add_done_callback(self._requests.discard)
        calling.add_done_callback(items.put_nowait)
        try:
            while True:
                item = await items.get()
                if item is calling:
                    break
                yield item
            if calling.result() is not None:
                yield calling.result()
        finally:
            await cancel(calling)

    async def publish(self, topic: str, /, *args: Any, **kwargs: Any) -> None:
        """Publishes an event and waits until a router has accepted it, or raises CallError. It is not repeated."""
        check_uri(topic)
        async with self._open_request():
            await publish(self._connection, topic, args, kwargs)

    def from_thread(self, coroutine: Coroutine[Any, Any, Result]) -> Result:
        """Runs a coroutine, such as call or publish, for a synchronous handler or job, and returns its result."""
        try:
            asyncio.get_running_loop()
        except RuntimeError:
            if self._running:
                return asyncio.run_coroutine_threadsafe(coroutine, self._running.get_loop()).result()
        coroutine.close()
        raise RuntimeError("from_thread needs a running service and a thread without an event loop; use await")

    @property
    def term(self) -> int:
        """The fencing token of the call or job that is asking, or 0 for a procedure without terms."""
        current = self._current.get()
        if not isinstance(current, Invocation | Lease):
            raise RuntimeError("term is available only in a procedure handler or job of this Service")
        return current.term

    @property
    def invocation(self) -> Invocation:
        """The call that the asking handler is answering."""
        current = self._current.get()
        if not isinstance(current, Invocation):
            raise RuntimeError("invocation is available only in a procedure handler of this Service")
        return current

    @property
    def event(self) -> Event:
        """The event that the asking handler is processing."""
        current = self._current.get()
        if not isinstance(current, Event):
            raise RuntimeError("event is available only in an event handler of this Service")
        return current

    @property
    def session(self) -> ApplicationSession | None:
        """Autobahn's session, or None while there is none. What you register with it ends with it."""
        return self._connection.session

    @property
    def stopping(self) -> bool:
        """Whether the service has begun to stop."""
        return self._stopping.is_set()

    async def ready(self) -> None:
        """Waits until the service is connected, and has registered and subscribed everything, or is stopping."""
        await wait_any(self._ready, self._stopping)

    def run(self, main: Callable[[], Awaitable[Any]] | None = None) -> None:
        """Runs the service until SIGTERM or Ctrl-C, or until main has returned."""
        run(self, main=main)

    async def start(self) -> None:
        """Starts the service in the running event loop. It does not wait for a router, and handles no signals."""
        if self._running or self.stopping:
            raise RuntimeError("a Service can be started only once")
        if self._declared_jobs:
            if not self._procedures:
                raise ValueError("a job needs a procedure, which names the WampService whose lease it takes")
            anchor = next(iter(self._procedures.values()))
            self._jobs = Jobs(self._declared_jobs, anchor, self._current, self._stopping)
        self._running = asyncio.create_task(self._run())

    async def stop(self) -> None:
        """Finishes the jobs, releases the lease, unregisters, finishes the open calls and disconnects."""
        self._stopping.set()
        if self._running:
            await asyncio.shield(self._running)

    async def __aenter__(self) -> "Service":
        await self.start()
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.stop()

    async def _run(self) -> None:
        connecting = asyncio.create_task(self._connection.run())
        try:
            # Calls are served until the jobs have returned, because no standby takes over before then.
            await (self._jobs.run() if self._jobs else self._stopping.wait())
            await self._finish_handlers()
            self._closed = True
            self._connection.shorten_waits()
            if self._requests:
                await asyncio.wait(self._requests)
            await self._connection.leave()
        finally:
            self._closed = True
            await cancel(connecting)
            self._threads.shutdown(wait=False)

    def _local_session(self, uri: str) -> LocalSession | None:
        """Returns a session for a handler's call to a procedure that this service has unregistered, or None."""
        outer = self._current.get()
        procedure = self._procedures.get((uri, "exact"))
        if not self._unregistered or not procedure or not isinstance(outer, Invocation):
            return None
        return LocalSession(procedure.begin, outer.term, self._max_message_size)

    async def _finish_handlers(self) -> None:
        self._unregistered = True
        for subscription in self._subscriptions.values():
            subscription.close()
        session = self._connection.session
        if session:
            await asyncio.gather(*(procedure.close(session) for procedure in self._procedures.values()))
        while True:
            running = [task for declaration in self._declarations() for task in declaration.running]
            if not running:
                return
            await asyncio.wait(running)

    async def _serve(self, session: Session) -> None:
        """Registers and subscribes everything, and again what the router has refused or removed."""
        backoff = _FIRST_BACKOFF
        refusals: dict[str, str] = {}
        try:
            while not self.stopping:
                session.revoked.clear()
                missing = [declaration for declaration in self._declarations() if not declaration.is_open(session)]
                await asyncio.gather(*(self._open(declaration, session, refusals) for declaration in missing))
                if self._jobs and all(procedure.is_open(session) for procedure in self._procedures.values()):
                    self._jobs.offer(session)
                if all(declaration.is_open(session) for declaration in missing):
                    if missing:
                        log.info("ready (procedures: %d, topics: %d)", len(self._procedures), len(self._subscriptions))
                    self._ready.set()
                    await session.revoked.wait()
                    log.warning("the router has removed a registration or subscription")
                    self._withdraw()
                await asyncio.sleep(backoff)
                backoff = min(2 * backoff, _MAX_BACKOFF)
        finally:
            self._withdraw()

    def _withdraw(self) -> None:
        self._ready.clear()
        if self._jobs:
            self._jobs.offer(None)

    @staticmethod
    async def _open(declaration: Procedure | Subscription, session: Session, refusals: dict[str, str]) -> None:
        try:
            await declaration.open(session)
        except SessionLostError:
            pass
        except CallError as error:
            if refusals.get(str(declaration)) != error.error:
                log.warning("cannot %s, and will try again: %s", declaration, error)
            refusals[str(declaration)] = error.error

    def _declarations(self) -> list[Procedure | Subscription]:
        return [*self._subscriptions.values(), *self._procedures.values()]

    def _declare(self, declared: dict[tuple[str, str], Any], declaration: Procedure | Subscription) -> None:
        self._check_not_started()
        key = (declaration.uri, declaration.match)
        if key in declared:
            raise ValueError(f"{declaration.uri} already has a handler")
        declared[key] = declaration

    def _check_not_started(self) -> None:
        if self._running:
            raise RuntimeError("declare procedures, subscriptions and jobs before the Service is started")

    async def _check_running(self) -> None:
        if not self._running:
            raise RuntimeError("the Service is not started: use run(main), start() or async with")
        if self._closed:
            await asyncio.sleep(_STOPPED_PAUSE)
            raise CallError(NOT_CONNECTED, ["the service has stopped"], not_executed=True)

    @contextlib.asynccontextmanager
    async def _open_request(self) -> AsyncIterator[None]:
        """Keeps the connection open until the request has ended."""
        await self._check_running()
        ended: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._requests.add(ended)
        try:
            yield
        finally:
            self._requests.discard(ended)
            ended.set_result(None)


def run(*services: Service, main: Callable[[], Awaitable[Any]] | None = None) -> None:
    """Runs services until SIGTERM or Ctrl-C, or until main has returned. A second signal ends the process at once.

    main is canceled if it still runs when the services have stopped. If logging is not configured, the log is written
    to standard error.
    """
    if not log.hasHandlers():
        logging.basicConfig(format="%(asctime)s %(levelname)s %(message)s")
        log.setLevel(logging.INFO)
    asyncio.run(_run_until_signal(services, main))


async def _run_until_signal(services: Sequence[Service], main: Callable[[], Awaitable[Any]] | None) -> None:
    loop = asyncio.get_running_loop()
    stop = asyncio.Event()
    signals = (signal.SIGINT, signal.SIGTERM)

    def on_signal(*_: object) -> None:
        for number in signals:
            signal.signal(number, signal.SIG_DFL)
        loop.call_soon_threadsafe(stop.set)

    for number in signals:
        try:
            loop.add_signal_handler(number, on_signal)
        except NotImplementedError:  # Windows
            signal.signal(number, on_signal)
    program = None
    try:
        for service in services:
            await service.start()
        if main:
            program = asyncio.ensure_future(main())
            program.add_done_callback(lambda _: stop.set())
        await wait_any(stop, *(service._stopping for service in services))
    finally:
        await asyncio.gather(*(service.stop() for service in services))
    if program:
        await cancel(program)
        if not program.cancelled():
            program.result()
