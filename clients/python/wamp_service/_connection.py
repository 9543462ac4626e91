"""Keeps a session open with one of the routers."""

import asyncio
import contextlib
import random
import time
from collections.abc import Callable, Coroutine
from typing import Any

from autobahn.exception import Disconnected

from ._session import Session
from ._settings import Settings
from ._tasks import cancel, log, wait_any
from ._transport import Protocol, dial

_MAX_CONNECT_TIMEOUT = 10.0
_JOIN_TIMEOUT = 15.0
_LEAVE_TIMEOUT = 2.0
# The last requests of a stopping service wait this long for a session: enough to change to another router.
_FINISHING_TIMEOUT = 2.0
_SILENCE_WITH_HEARTBEATS = 2.0
# A router without heartbeats is silent for as long as a large message to it is under way.
_SILENCE_WITHOUT_HEARTBEATS = 30.0
_FIRST_BACKOFF = 0.05
_MAX_BACKOFF = 1.0


class Connection:
    """Connects and reconnects. It runs serve in each session, and cancels it when the session ends."""

    def __init__(self, settings: Settings, serve: Callable[[Session], Coroutine[Any, Any, None]]) -> None:
        self._settings = settings
        self._serve = serve
        # In order, a slow address is waited for, so that a later one does not overtake it.
        hurry = settings.spread or len(settings.addresses) == 1
        self._first_timeout = settings.redial_after if hurry else max(settings.redial_after, _MAX_CONNECT_TIMEOUT)
        self._connect_timeout = self._first_timeout
        self._session: Session | None = None
        self._joined = asyncio.Event()
        self._finishing = asyncio.Event()
        self._leaving = False
        self._logged: dict[str, str] = {}  # the last failure of each address since the last session
        self.failure = "no router has answered yet"

    @property
    def session(self) -> Session | None:
        """The open session, if there is one."""
        return self._session if self._session and not self._session.ended.is_set() else None

    @property
    def max_message_size(self) -> int:
        """The limit in the latest session."""
        return (self._session or self._settings).max_message_size

    async def wait(self, timeout: float) -> Session | None:
        """Returns the open session, or None if there is none within the timeout."""
        if self.session:
            return self.session
        deadline = time.monotonic() + timeout
        await self._wait_until(deadline, self._finishing)
        await self._wait_until(min(deadline, time.monotonic() + _FINISHING_TIMEOUT))
        return self.session

    def shorten_waits(self) -> None:
        """Limits each wait for a session, so that a service without a router stops soon."""
        self._finishing.set()

    async def _wait_until(self, deadline: float, *interrupts: asyncio.Event) -> None:
        while not self.session and time.monotonic() < deadline and not any(event.is_set() for event in interrupts):
            self._joined.clear()
            await wait_any(self._joined, *interrupts, timeout=deadline - time.monotonic())

    async def run(self) -> None:
        """Runs until it is canceled, or until leave has ended the session."""
        backoff = _FIRST_BACKOFF
        lost = None
        while True:
            for address in attempt_order(self._settings.addresses, self._settings.spread, lost):
                lasted = await self._attempt(address)
                if self._leaving:
                    return
                if lasted > _MAX_BACKOFF:
                    self._connect_timeout = self._first_timeout
                    backoff = _FIRST_BACKOFF
                    lost = address
                    break
                await asyncio.sleep(random.uniform(0, backoff))
            else:
                backoff = min(2 * backoff, _MAX_BACKOFF)

    async def leave(self) -> None:
        """Ends the session with GOODBYE, whose answer shows that the router has read all results."""
        self._leaving = True
        session = self.session
        if session:
            with contextlib.suppress(Disconnected):
                session.leave()
            await wait_any(session.ended, timeout=_LEAVE_TIMEOUT)

    async def _attempt(self, address: str) -> float:
        """Runs one session to its end, and returns for how many seconds it was open."""
        lasted = 0.0
        try:
            session = Session(self._settings)
            began = time.monotonic()
            protocol = await asyncio.wait_for(self._open(address, session), self._connect_timeout)
            try:
                lasted = await self._keep(address, session, time.monotonic() - began)
            finally:
                session.end("the service has stopped")
                protocol.drop()
            self.failure = f"{address}: {session.cause}"
        except asyncio.TimeoutError:
            self.failure = f"no answer from {address}"
            longer = min(1.5 * self._connect_timeout, _MAX_CONNECT_TIMEOUT)  # so that a slow line connects too
            self._connect_timeout = max(self._connect_timeout, longer)
        except Exception as error:
            self.failure = f"{address}: {str(error) or type(error).__name__}"
        if not self._leaving and self._logged.get(address) != self.failure:
            log.warning("not connected: %s", self.failure)
            self._logged[address] = self.failure
        return lasted

    async def _open(self, address: str, session: Session) -> Protocol:
        protocol = await dial(address, self._settings, session)
        try:
            await wait_any(session.connected, protocol.closed)
        except asyncio.CancelledError:
            protocol.drop()
            raise
        if not session.connected.is_set():
            raise ConnectionError(protocol.wasNotCleanReason or "the WebSocket handshake failed")
        return protocol

    async def _keep(self, address: str, session: Session, connecting: float) -> float:
        await wait_any(session.joined, session.ended, timeout=_JOIN_TIMEOUT)
        if not session.joined.is_set():
            session.end(f"no answer to HELLO within {_JOIN_TIMEOUT:.0f} s")
        if session.ended.is_set():
            return 0
        log.info("connected to %s", address)
        self._logged.clear()
        joined = time.monotonic()
        self._session = session
        self._joined.set()
        tasks = [asyncio.create_task(self._watch(session, connecting)), asyncio.create_task(self._serve(session))]
        try:
            await session.ended.wait()
        finally:
            await cancel(*tasks)
        return time.monotonic() - joined

    async def _watch(self, session: Session, connecting: float) -> None:
        default = _SILENCE_WITH_HEARTBEATS if session.abilities.get("x_heartbeats") else _SILENCE_WITHOUT_HEARTBEATS
        timeout = (self._settings.silence_timeout or default) + connecting  # longer on a slow line
        await session.protocol.wait_for_silence(timeout)
        session.end(f"the router sent nothing for {timeout:.1f} s")


def attempt_order(addresses: list[str], spread: bool, lost: str | None) -> list[str]:
    """Returns the addresses for one round of attempts. The router that has just been lost comes last."""
    order = random.sample(addresses, len(addresses)) if spread else addresses
    return sorted(order, key=lambda address: address == lost)
