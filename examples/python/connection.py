"""Keeps a program connected to the routers until SIGTERM or Ctrl-C."""
import asyncio
import os
import random
import signal
import socket

from autobahn.asyncio.wamp import ApplicationSession
from autobahn.asyncio.websocket import WampWebSocketClientFactory
from autobahn.exception import Disconnected
from autobahn.wamp.exception import Error
from autobahn.wamp.types import ComponentConfig

ADDRESS = os.environ.get("WAMP_ADDRESS", "ws://localhost:8080/ws")
REALM = os.environ.get("WAMP_REALM", "realm1")
INSTANCE = os.environ.get("INSTANCE", f"{socket.gethostname()}-{os.getpid()}")


def log(*words):
    print(*words, flush=True)


class Session(ApplicationSession):
    def __init__(self):
        super().__init__(ComponentConfig(REALM))
        self.joined = asyncio.get_running_loop().create_future()

    def onConnect(self):
        self.join(REALM, authextra={"instance": INSTANCE})

    def onJoin(self, details):
        self.joined.set_result(None)


async def run_session(main, stopping):
    session = Session()
    factory = WampWebSocketClientFactory(lambda: session, url=ADDRESS)
    factory.setProtocolOptions(autoPingInterval=5, autoPingTimeout=5)  # detects a dead router
    connecting = asyncio.get_running_loop().create_connection(factory, factory.host, factory.port, ssl=factory.isSecure or None)
    transport, protocol = await asyncio.wait_for(connecting, 5)

    async def work():
        await asyncio.wait_for(session.joined, 15)
        await main(session, stopping)
        session.leave()
        await asyncio.wait([protocol.is_closed], timeout=2)

    task = asyncio.create_task(work())
    await asyncio.wait([task, protocol.is_closed], return_when=asyncio.FIRST_COMPLETED)
    transport.close()
    if task.done():
        task.result()
    task.cancel()


async def run(main):
    """Runs main(session, stopping) in each new session, and cancels it when the connection is lost."""
    stopping = asyncio.Event()
    for number in signal.SIGINT, signal.SIGTERM:
        asyncio.get_running_loop().add_signal_handler(number, stopping.set)
    while not stopping.is_set():
        try:
            await run_session(main, stopping)
        except (OSError, asyncio.TimeoutError, Disconnected, Error) as error:
            log("not connected:", str(error) or type(error).__name__)
        if not stopping.is_set():
            await asyncio.sleep(random.uniform(0.2, 1))
