"""Keeps a program connected to the routers until SIGTERM or Ctrl-C. examples/README.md lists the settings."""
import asyncio
import itertools
import os
import random
import signal
import socket
import ssl
import time
from collections.abc import Awaitable, Callable
from pathlib import Path

from autobahn.asyncio.wamp import ApplicationSession
from autobahn.asyncio.websocket import WampWebSocketClientFactory, WampWebSocketClientProtocol
from autobahn.exception import Disconnected
from autobahn.wamp.exception import Error
from autobahn.wamp.message import Call
from autobahn.wamp.types import ComponentConfig

ADDRESSES = os.environ.get("WAMP_ADDRESS", "ws://localhost:8080/ws").split(",")
REALM = os.environ.get("WAMP_REALM", "realm1")
INSTANCE = os.environ.get("INSTANCE", f"{socket.gethostname()}-{os.getpid()}")
AUTHID = os.environ.get("WAMP_AUTHID")
TICKET_FILE = os.environ.get("WAMP_TICKET_FILE")
TLS = ssl.create_default_context(cafile=os.environ.get("WAMP_CA_FILE"))
SILENCE_TIMEOUT = float(os.environ.get("WAMP_SILENCE_TIMEOUT", 2))
REDIAL_AFTER = float(os.environ.get("WAMP_REDIAL_AFTER", 0.5))

stopping = asyncio.Event()  # set by SIGTERM and Ctrl-C
current: "Session | None" = None  # the latest session, which may have ended


def log(*words: object) -> None:
    print(" ".join(map(str, words)), flush=True)


async def first_of(*awaitables: Awaitable) -> None:
    """Runs all until one of them ends, cancels the others, and raises the exception of that one if it has failed."""
    tasks = [asyncio.ensure_future(awaitable) for awaitable in awaitables]
    try:
        done, _ = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
    for task in done:
        task.result()


class Session(ApplicationSession):
    def __init__(self) -> None:
        super().__init__(ComponentConfig(REALM))
        self.connected = asyncio.Event()
        self.joined = asyncio.Event()

    def onConnect(self):
        self.connected.set()
        method = "ticket" if TICKET_FILE else "anonymous"
        self.join(REALM, authmethods=[method], authid=AUTHID, authextra={"instance": INSTANCE})

    def onChallenge(self, challenge):
        return Path(TICKET_FILE).read_text().strip()  # read each time, because tokens are rotated

    def onJoin(self, details):
        self.joined.set()


class Protocol(WampWebSocketClientProtocol):
    """Detects a dead router. Autobahn's autoPingTimeout would also expire while a large message arrives."""

    quiet = 0  # checks since the last byte; unlike a clock, they stop while a handler blocks

    def data_received(self, data):
        self.quiet = 0
        super().data_received(data)

    def send(self, msg):
        """Drops results and events while the connection closes, as it does after a freeze. Only a call can be repeated."""
        try:
            super().send(msg)
        except Disconnected:
            if isinstance(msg, Call):
                raise

    async def watch(self, timeout: float) -> None:
        self.sendPing()  # a busy router sends heartbeats to clients that have pinged
        while self.quiet < 8:
            await asyncio.sleep(timeout / 8)
            self.quiet += 1
            if self.quiet == 2:
                self.sendPing()
        raise ConnectionError(f"the router sent nothing for {timeout:.1f} s")


async def connect(address: str, session: Session) -> Protocol:
    factory = WampWebSocketClientFactory(lambda: session, url=address)
    factory.protocol = Protocol
    tls = TLS if factory.isSecure else None
    transport, protocol = await asyncio.get_running_loop().create_connection(factory, factory.host, factory.port, ssl=tls)
    try:
        await session.connected.wait()
    except asyncio.CancelledError:
        transport.abort()
        raise
    return protocol


Main = Callable[[Session], Awaitable[None]]


async def run_session(main: Main, address: str, connect_timeout: float) -> None:
    session = Session()
    began = time.monotonic()
    protocol = await asyncio.wait_for(connect(address, session), connect_timeout)
    silence_timeout = SILENCE_TIMEOUT + time.monotonic() - began  # longer on a slow line

    async def watch() -> None:
        await asyncio.wait_for(session.joined.wait(), 15)
        await protocol.watch(silence_timeout)

    async def work() -> None:
        global current
        await session.joined.wait()
        current = session
        await main(session)
        session.leave()
        await asyncio.wait([protocol.is_closed], timeout=2)

    try:
        await first_of(watch(), work(), asyncio.shield(protocol.is_closed))
    finally:
        if protocol.transport:
            protocol.transport.abort()


async def run(main: Main) -> None:
    """Runs main(session) in each new session, and cancels it when the connection is lost."""
    for number in signal.SIGINT, signal.SIGTERM:
        asyncio.get_running_loop().add_signal_handler(number, stopping.set)
    connect_timeout = REDIAL_AFTER
    backoff = 0.05
    for address in itertools.cycle(ADDRESSES):
        began = time.monotonic()
        try:
            await run_session(main, address.strip(), connect_timeout)
        except asyncio.TimeoutError:
            log("not connected: no answer from", address)
            connect_timeout = min(1.5 * connect_timeout, 10)  # so that a slow line connects too
        except (OSError, Disconnected, Error) as error:
            log("not connected:", str(error) or type(error).__name__)
        if time.monotonic() - began > connect_timeout + 1:  # the connection was good for a while
            connect_timeout = REDIAL_AFTER
            backoff = 0.05
        if stopping.is_set():
            return
        await asyncio.sleep(random.uniform(0, backoff))
        backoff = min(2 * backoff, 1)
