"""The class Service."""

import asyncio
import atexit
import dataclasses
import functools
import os
import ssl
import threading
import weakref
from collections.abc import AsyncGenerator, Awaitable, Callable, Coroutine, Mapping, Sequence
from contextvars import ContextVar
from typing import Any, Literal, TypeVar, overload

from autobahn.asyncio.wamp import ApplicationSession

from . import _settings
from ._calls import DEFAULT_TIMEOUT, Call
from ._events import Event, SubscriptionDeclaration
from ._jobs import Lease
from ._main import run_until_signal
from ._procedures import Invocation, ProcedureDeclaration
from ._publications import Publication
from ._run import Declarations, Run
from ._streams import END, Stream
from ._sync import Sync, start_in_thread
from ._tasks import block_on, on_loop, running_loop, wait_any
from ._types import require_pydantic, take_converter
from ._uris import check_uri

Match = Literal["exact", "prefix", "wildcard"]
Policy = Literal["single", "first", "last", "roundrobin", "random"]
Handler = TypeVar("Handler", bound=Callable[..., Any])
JobFunction = TypeVar("JobFunction", bound=Callable[[Lease], Any])
Result = TypeVar("Result")

_services: "weakref.WeakSet[Service]" = weakref.WeakSet()
# The runs of a parent process. They are kept, because their finalizers would use the parent's event loop.
_inherited: list[Run] = []


class Service:
    """One instance of a service, or a caller: a connection to the routers with its procedures, subscriptions and jobs.

    An argument that is left out is read from the environment: WAMP_ADDRESS, WAMP_REALM, INSTANCE, WAMP_AUTHID and so
    on. A bad setting raises ValueError. Times are in seconds. With spread=False, addresses are tried in their order.
    `tls` replaces the three files of TLS. `threads` is the number of synchronous handlers that can run at once.
    `max_message_size` is the size in bytes of the largest message that is sent, unless the router announces less.
    With `validate`, arguments are converted and checked by their handler's annotations, which needs pydantic.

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
        validate: bool = False,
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
        self.sync = Sync(self, self._block)
        """Blocking forms of call and publish."""
        if validate:
            require_pydantic("validate")
        self._settings = settings
        self._given_instance = instance
        self._declared = Declarations(validate, _settings.positive_integer(threads, "threads"))
        self._current: ContextVar[Invocation | Event | Lease | None] = ContextVar("wamp_service", default=None)
        self._run = Run(settings, self._declared, self._current)  # the latest one, which may be yet to start
        self._starting = threading.Lock()
        self._in_thread = False  # sync has started _run
        _services.add(self)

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
            options = {"match": None if match == "exact" else match, "invoke": invoke, "concurrency": concurrency}
            given = {name: value for name, value in options.items() if value is not None}
            self._declare(self._declared.procedures, ProcedureDeclaration(uri, match, handler, given))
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
            self._declare(
                self._declared.subscriptions, SubscriptionDeclaration(topic, match, handler, on_gap, position)
            )
            return handler

        return declare

    def job(self, function: JobFunction) -> JobFunction:
        """Runs function(lease) while this instance is active in the WampService of its procedures.

        The job has to return when lease.finishing is true. It is canceled if the lease is lost. A job that is not
        async runs in a thread. A job that fails or returns by itself is started again after a pause.
        """
        self._check_not_started()
        self._declared.jobs.append(function)
        return function

    @overload
    async def call(
        self,
        uri: str,
        /,
        *args: Any,
        returns: type[Result],
        idempotent: bool = ...,
        timeout: float | None = ...,
        transaction_hash: str | None = ...,
        kwargs: Mapping[str, Any] | None = ...,
        **more: Any,
    ) -> Result: ...

    @overload
    async def call(
        self,
        uri: str,
        /,
        *args: Any,
        returns: Any = ...,
        idempotent: bool = ...,
        timeout: float | None = ...,
        transaction_hash: str | None = ...,
        kwargs: Mapping[str, Any] | None = ...,
        **more: Any,
    ) -> Any: ...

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
        was lost. With returns, the result is converted to that type, which needs pydantic. Keyword arguments that have
        the name of an option go into kwargs.
        """
        convert = take_converter(uri, more)
        call = Call(uri, args, {**(kwargs or {}), **more}, idempotent, timeout, transaction_hash)
        return convert(await on_loop(self._run.loop, self._run.call(call)))

    @overload
    def stream(
        self,
        uri: str,
        /,
        *args: Any,
        returns: type[Result],
        idempotent: bool = ...,
        timeout: float | None = ...,
        transaction_hash: str | None = ...,
        kwargs: Mapping[str, Any] | None = ...,
        **more: Any,
    ) -> AsyncGenerator[Result, None]: ...

    @overload
    def stream(
        self,
        uri: str,
        /,
        *args: Any,
        returns: Any = ...,
        idempotent: bool = ...,
        timeout: float | None = ...,
        transaction_hash: str | None = ...,
        kwargs: Mapping[str, Any] | None = ...,
        **more: Any,
    ) -> AsyncGenerator[Any, None]: ...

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
        convert = take_converter(uri, more)
        call = Call(uri, args, {**(kwargs or {}), **more}, idempotent, timeout, transaction_hash)
        loop = self._run.loop
        stream = Stream(call, self._run.call)
        try:
            while True:
                item = await on_loop(loop, stream.next())
                if item is END:
                    return
                yield convert(item)
        finally:
            await on_loop(loop, stream.close())

    async def publish(self, topic: str, /, *args: Any, **kwargs: Any) -> None:
        """Publishes an event and waits until a router has accepted it, or raises CallError.

        It is repeated only if it has certainly reached nobody.
        """
        publication = Publication(topic, args, kwargs)
        await on_loop(self._run.loop, self._run.publish(publication))

    def from_thread(self, coroutine: Coroutine[Any, Any, Result]) -> Result:
        """Runs a coroutine, such as call or publish, for a synchronous handler or job, and returns its result."""
        loop = self._run.loop
        if loop and not loop.is_closed() and loop is not running_loop():
            return block_on(loop, coroutine)
        if loop and not running_loop():
            return asyncio.run(coroutine)  # it fails as each request of a stopped service does
        coroutine.close()
        raise RuntimeError(
            "a blocking call needs a running Service, and a thread other than its event loop's; use await"
        )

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
        return self._run.connection.session

    @property
    def stopping(self) -> bool:
        """Whether the service has begun to stop."""
        return self._run.stopping.is_set()

    async def ready(self) -> None:
        """Waits until the service is connected, and has registered and subscribed everything, or is stopping."""
        await on_loop(self._run.loop, wait_any(self._run.ready, self._run.stopping))

    def run(self, main: Callable[[], Awaitable[Any]] | None = None) -> None:
        """Runs the service until SIGTERM or Ctrl-C, or until main has returned."""
        run(self, main=main)

    async def start(self) -> None:
        """Starts the service in the running event loop, also after a stop. It does not wait for a router."""
        if self._in_thread:
            await self.stop()
        with self._starting:
            if self._run.active:
                raise RuntimeError("the Service is already started")
            if self._run.task or self.stopping:
                self._run = Run(self._settings, self._declared, self._current)
            self._in_thread = False
            self._run.start(asyncio.get_running_loop())

    async def stop(self) -> None:
        """Finishes the jobs, releases the lease, unregisters, finishes the open calls and disconnects."""
        await on_loop(self._run.loop, self._run.stop())

    async def __aenter__(self) -> "Service":
        await self.start()
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.stop()

    def _block(self, coroutine: Coroutine[Any, Any, Result]) -> Result:
        """Runs a request of sync."""
        try:
            with self._starting:
                if not self._run.task:
                    start_in_thread(self._run)
                    self._in_thread = True
        except BaseException:
            coroutine.close()
            raise
        return self.from_thread(coroutine)

    def _leave_parent(self) -> None:
        """Makes the copy in a forked process a Service that has not started."""
        parent = self._run
        if parent.task:
            _inherited.append(parent)
            if parent.connection.session:
                parent.connection.session.protocol.disown()
            if not self._in_thread:  # a helper process of a running instance is no further instance
                self._declared = Declarations(self._declared.validate, self._declared.threads)
        self.instance = _settings.instance(self._given_instance)
        self._settings = dataclasses.replace(self._settings, instance=self.instance)
        self._run = Run(self._settings, self._declared, self._current)
        self._starting = threading.Lock()
        self._in_thread = False

    def _declare(
        self, declared: dict[tuple[str, str], Any], declaration: ProcedureDeclaration | SubscriptionDeclaration
    ) -> None:
        self._check_not_started()
        key = (declaration.uri, declaration.match)
        if key in declared:
            raise ValueError(f"{declaration.uri} already has a handler")
        declared[key] = declaration

    def _check_not_started(self) -> None:
        if self._run.active:
            raise RuntimeError("declare procedures, subscriptions and jobs before the Service is started")


def run(*services: Service, main: Callable[[], Awaitable[Any]] | None = None) -> None:
    """Runs services until SIGTERM or Ctrl-C, or until main has returned. A second signal ends the process at once.

    main is canceled if it still runs when the services have stopped. If logging is not configured, the log is written
    to standard error.
    """
    run_until_signal(services, lambda: [service._run.stopping for service in services], main)


@atexit.register
def _stop_threads() -> None:
    for service in list(_services):
        if service._in_thread and service._run.active:
            service.from_thread(service.stop())


def _after_fork() -> None:
    for service in list(_services):
        service._leave_parent()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
