"""Keeps a session open with one of the routers.

One session is current: it gets all new requests, and has the registrations, subscriptions and leases. A router that
stops announces that to a session with open calls. The connection then moves: it opens a successor at another router,
and makes it current when the old router agrees. The old session stays open for the answers to its calls. Its router
returns, unexecuted, the calls that still wait for a callee, and their lower sequence numbers put them before new
requests. They then wait until the successor is set up: see _hold.
"""

import asyncio
import contextlib
import itertools
import time
from collections.abc import Callable, Coroutine
from typing import Any

from autobahn.exception import Disconnected

from ._backoff import Backoff
from ._errors import NOT_CONNECTED, CallError
from ._headers import fetch_headers
from ._session import Session
from ._settings import Settings
from ._tasks import cancel, log, wait_any
from ._timers import Timeouts
from ._tokens import renew_token
from ._transport import HandshakeError, Protocol, dial

_MAX_CONNECT_TIMEOUT = 10.0
_JOIN_TIMEOUT = 15.0
_LEAVE_TIMEOUT = 2.0
# The seconds for which a stopping service's remaining requests wait for a session: enough to reconnect to another
# router.
_FINISHING_TIMEOUT = 2.0
_SILENCE_WITH_HEARTBEATS = 2.0
# The default seconds after which a silent router counts as dead, if it sends no heartbeats. It is long, because such a
# router is silent while it receives a large message.
_SILENCE_WITHOUT_HEARTBEATS = 30.0
# A session that has lasted this many seconds is stable: the attempts to replace it begin at once, with short pauses.
_STABLE_AFTER = 1.0

# Called when a session becomes current, before any request can use it. Its coroutine then runs in a task.
Serve = Callable[[Session], Coroutine[Any, Any, None]]
# Called when a session is lost or an attempt fails, with the URI with which routers refuse the log-in, or None.
OnDown = Callable[[str | None], None]
Connect = Callable[[Settings, Serve, OnDown], "Connection"]


class Connection:
    """Connects and reconnects. It runs the callback serve in each session, until that session is no longer current."""

    def __init__(self, settings: Settings, serve: Serve, on_down: OnDown) -> None:
        self._settings = settings
        self._serve = serve
        self._on_down = on_down
        # With the option spread off, the addresses are in order of preference. Use a long connect timeout then, so that
        # a preferred but slow address is not skipped.
        any_order = settings.spread or len(settings.addresses) == 1
        self._first_timeout = settings.redial_after if any_order else max(settings.redial_after, _MAX_CONNECT_TIMEOUT)
        self._connect_timeout = self._first_timeout
        self._backoff = Backoff(settings.addresses, settings.spread, settings.max_backoff)
        self._session: Session | None = None  # the current session, or the last one
        # The session at another router that will replace the current one, whose router is stopping.
        self._successor: Session | None = None
        self._watch_tasks: dict[Session, asyncio.Task[None]] = {}  # maps each open session to its _watch task
        # Maps the sequence number of each waiting request to the future that wakes it.
        self._waiting: dict[int, asyncio.Future[None]] = {}
        self.sequence_numbers = itertools.count(1)  # orders requests; a retry keeps its number
        self.timeouts = Timeouts()  # those of the open calls
        self._finishing = False
        self._leaving = False
        self._logged_failures: dict[str, str] = {}  # the last failure of each address since the last session
        # Maps each address whose last attempt ended in a refused log-in to the error URI.
        self._refusals: dict[str, str] = {}
        self._failure = "no router has answered yet"

    @property
    def session(self) -> Session | None:
        """The current session, if there is one."""
        return self._session if self._session and not self._session.retired.is_set() else None

    @property
    def max_message_size(self) -> int:
        """The message size limit of the latest session in bytes, or the configured limit before the first session."""
        return (self._session or self._settings).max_message_size

    def not_connected(self) -> CallError:
        """Returns the error for a request that has found no session."""
        refusal = self._refusal()
        return CallError(NOT_CONNECTED, [self._failure], {"cause": refusal} if refusal else None, not_executed=True)

    def address(self) -> str | None:
        """Returns the address of the router that gets a new request, or None while that is not known."""
        if self.session:
            return self.session.address
        addresses = self._settings.addresses
        return addresses[0] if len(addresses) == 1 else None

    def usable_now(self) -> Session | None:
        """Returns the session for a new request, or None if the request has to wait."""
        session = self._session
        if self._waiting or not session or session.moving or session.retired.is_set():
            return None
        return session

    async def wait(self, timeout: float, sequence: int | None = None, ending: Session | None = None) -> Session | None:
        """Returns the session for a request, or None if there is none within the timeout.

        Waiting requests resume in the order of their sequence numbers. ending is a session that has returned the
        request unexecuted, and is not used again.
        """
        session = self.usable_now()
        if session and session is not ending:
            return session
        deadline = time.monotonic() + timeout
        sequence = sequence or next(self.sequence_numbers)
        try:
            while True:
                if self._finishing:
                    deadline = min(deadline, time.monotonic() + _FINISHING_TIMEOUT)
                await self._sleep(sequence, deadline, ending)
                session = self._usable(ending)
                if session or time.monotonic() >= deadline:
                    return session
        finally:
            del self._waiting[sequence]

    def shorten_waits(self) -> None:
        """Limits each wait for a session, so that a service without a router stops soon."""
        self._finishing = True
        self._wake()

    def close_after_fork(self) -> None:
        """Closes a forked process's copies of the sockets."""
        for session in self._watch_tasks:
            session.protocol.close_after_fork()

    async def run(self) -> None:
        """Runs until it is canceled, or until leave has ended the session."""
        self._backoff.reset(None)
        try:
            while True:
                session = self._open_successor() or await self._connect(None)
                joined = time.monotonic()
                await self._run_session(session)
                if self._leaving:
                    return
                if self._open_successor():
                    continue
                self._report(session.address, f"{session.address}: {session.cause or 'the router is stopping'}")
                if time.monotonic() - joined > self._stable_after(session):
                    self._begin_round(session.address)
                else:
                    await asyncio.sleep(self._backoff.pause(urgent=session.router_is_stopping))
        finally:
            for session in self._watch_tasks:
                session.end("the service has stopped")
                session.protocol.drop()
            await cancel(*self._watch_tasks.values())

    async def leave(self) -> None:
        """Ends the sessions with GOODBYE, whose answer shows that the router has read all results."""
        self._leaving = True
        sessions = [session for session in self._watch_tasks if not session.ended.is_set()]
        for session in sessions:
            with contextlib.suppress(Disconnected):
                session.leave()
        await asyncio.gather(*(wait_any(session.ended, timeout=_LEAVE_TIMEOUT) for session in sessions))

    def _stable_after(self, session: Session) -> float:
        """Returns the seconds that a session must have lasted to reset the pauses.

        A shorter session than max_backoff lets them grow, so that a link that fails after each log-in is paced too.
        """
        return max(_STABLE_AFTER, 0 if session.router_is_stopping else self._settings.max_backoff or 0)

    def _usable(self, ending: Session | None = None) -> Session | None:
        session = self.session
        return session if session and not session.moving and session is not ending else None

    def _open_successor(self) -> Session | None:
        return self._successor if self._successor and not self._successor.ended.is_set() else None

    def _refusal(self) -> str | None:
        return next(iter(self._refusals.values()), None)

    async def _sleep(self, sequence: int, deadline: float, ending: Session | None) -> None:
        """Makes a request wait for a session until _wake is called or the deadline passes.

        Requests that were woken earlier resume first.
        """
        loop = asyncio.get_running_loop()
        woken = loop.create_future()
        self._waiting[sequence] = woken
        timer = loop.call_later(deadline - time.monotonic(), _resolve, woken)
        try:
            await (asyncio.sleep(0) if self._usable(ending) else woken)
        finally:
            timer.cancel()

    def _wake(self) -> None:
        for sequence in sorted(self._waiting):
            _resolve(self._waiting[sequence])

    def _begin_round(self, lost: str) -> None:
        self._connect_timeout = self._first_timeout
        self._backoff.reset(lost)

    def _report(self, address: str, failure: str) -> None:
        self._failure = failure
        if not self._leaving and self._logged_failures.get(address) != failure:
            log.warning("not connected: %s", failure)
            self._logged_failures[address] = failure
        self._on_down(self._refusal())

    async def _connect(self, old: Session | None) -> Session:
        """Tries the addresses until a session has joined, and returns it.

        old is the session to replace in a move. It still works, so failures are then not reported.
        """
        urgent = old is not None
        while True:
            address, delay = self._backoff.next_attempt(urgent)
            if delay:
                await asyncio.sleep(delay)
            refusal = None
            try:
                session = await self._join(address, old)
                if not session.ended.is_set():
                    self._watch_tasks[session] = asyncio.create_task(self._watch(session))
                    return session
                session.protocol.drop()
                failure = f"{address}: {session.cause}"
                refusal = session.refusal
            except asyncio.TimeoutError:
                failure = f"no answer from {address}"
                if self._settings.proxy:
                    failure += f" through {self._settings.proxy}"
                # Increase the connect timeout for the next attempt, in case the network is slow.
                longer = min(1.5 * self._connect_timeout, _MAX_CONNECT_TIMEOUT)
                self._connect_timeout = max(self._connect_timeout, longer)
            except HandshakeError as error:
                failure = f"{address}: {error}"
                self._backoff.note_retry_after(address, error.retry_after)
            except Exception as error:
                failure = f"{address}: {str(error) or type(error).__name__}"
            if not old:
                self._refusals.pop(address, None)
                if refusal:
                    self._refusals[address] = refusal
                self._report(address, failure)
            # Raise the cancellation explicitly, because asyncio.wait_for can swallow it.
            if self._leaving or (old and old.retired.is_set()):
                raise asyncio.CancelledError
            await asyncio.sleep(self._backoff.pause(urgent))

    async def _join(self, address: str, old: Session | None) -> Session:
        """Makes one attempt to connect and log in. The returned session has either joined or ended."""
        headers = self._settings.headers
        # The program's headers function runs outside the connect timeout, because a token issuer may need longer.
        if callable(headers):
            headers = await fetch_headers(headers, _JOIN_TIMEOUT)
        session = Session(self._settings, address, old.session_id if old else None)
        began = time.monotonic()
        protocol = await asyncio.wait_for(self._open(session, headers), self._connect_timeout)
        session.connecting_took = time.monotonic() - began
        try:
            await wait_any(session.joined, session.ended, timeout=_JOIN_TIMEOUT)
        except asyncio.CancelledError:
            protocol.drop()
            raise
        if not session.joined.is_set():
            session.end(f"no answer to HELLO within {_JOIN_TIMEOUT:.0f} s")
        return session

    async def _open(self, session: Session, headers: dict[str, str]) -> Protocol:
        protocol = await dial(session.address, self._settings, session, headers)
        try:
            await wait_any(session.connected, protocol.closed)
        except asyncio.CancelledError:
            protocol.drop()
            raise
        if not session.connected.is_set():
            raise protocol.handshake_error()
        return protocol

    async def _run_session(self, session: Session) -> None:
        """Makes a session current, and returns when it has ended or a session at another router replaces it."""
        if self._leaving:
            return
        log.info("connected to %s", session.address)
        self._logged_failures.clear()
        self._refusals.clear()
        if self._session and self._session.moving:
            session.hold.begin()
        self._session = session
        self._successor = None
        work = [self._serve(session), self._move(session), renew_token(session, self._settings.login)]
        tasks = [asyncio.create_task(coroutine) for coroutine in work]
        # Wake the waiting requests after creating the tasks. serve then runs first, and if the session needs no setup,
        # it lifts the delay of retried calls before any call waits.
        self._wake()
        try:
            await session.retired.wait()
        finally:
            session.hold.end()
            await cancel(*tasks)

    async def _move(self, old: Session) -> None:
        await old.router_stopping.wait()
        # A session that the program uses through Autobahn does not move to another router. Autobahn would report it as
        # open, long after its handlers and testaments had ended.
        if old.shared:
            return
        self._begin_round(old.address)
        self._successor = await self._connect(old)
        try:
            await old.ask("wamp.session.prepare_move")
            old.moving = True
            self._failure = f"{old.address}: the router is stopping"
            await old.ask("wamp.session.move")
            old.retire()
        except CallError:
            old.moving = False  # the change of router has failed; the new session takes over when the old ends
            self._wake()

    async def _watch(self, session: Session) -> None:
        """Ends a session whose router is silent, and closes the socket of one that has ended."""
        default = _SILENCE_WITH_HEARTBEATS if session.abilities.get("x_heartbeats") else _SILENCE_WITHOUT_HEARTBEATS
        # Extend the silence timeout by the time that connecting took, to allow for a slow network.
        timeout = (self._settings.silence_timeout or default) + session.connecting_took
        silence = asyncio.create_task(session.protocol.wait_for_silence(timeout))
        silence.add_done_callback(lambda _: session.end(f"the router sent nothing for {timeout:.1f} s"))
        try:
            await session.ended.wait()
        finally:
            silence.cancel()
            session.protocol.drop()
            del self._watch_tasks[session]


def _resolve(future: "asyncio.Future[None]") -> None:
    if not future.done():
        future.set_result(None)
