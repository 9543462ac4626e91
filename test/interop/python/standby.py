"""A callee of Autobahn|Python with one session: standby.py CONFIG.

Package test/chaos/autobahn describes CONFIG, the arguments of a call and the lines that are printed.
"""
import asyncio
import json
import sys
import time
from urllib.parse import urlparse

from autobahn.asyncio.rawsocket import WampRawSocketClientFactory
from autobahn.asyncio.wamp import ApplicationSession
from autobahn.asyncio.websocket import WampWebSocketClientFactory
from autobahn.wamp.serializer import JsonSerializer
from autobahn.wamp.types import ComponentConfig, RegisterOptions

CONFIG = json.loads(sys.argv[1])


def handler(uri):
    async def answer(_key=None, wait_ms=0, block_ms=0):
        start = time.monotonic_ns() // 1000
        time.sleep(block_ms / 1000)
        await asyncio.sleep(wait_ms / 1000)
        print(json.dumps({'call': {'uri': uri, 'start': start, 'end': time.monotonic_ns() // 1000}}), flush=True)
        return CONFIG['number']
    return answer


class Callee(ApplicationSession):
    def onConnect(self):
        self.join(self.config.realm, authextra={'instance': CONFIG['instance']})

    async def onJoin(self, details):
        for uri, invoke in CONFIG['procedures'].items():
            await self.register(handler(uri), uri, RegisterOptions(invoke=invoke))
        print(json.dumps({'joined': True}), flush=True)

    def onDisconnect(self):
        self.config.extra.set()


async def main():
    ended = asyncio.Event()
    session = lambda: Callee(ComponentConfig(CONFIG['realm'], extra=ended))
    url = urlparse(CONFIG['urls'][0])
    if url.scheme == 'tcp':
        factory = WampRawSocketClientFactory(session, serializer=JsonSerializer())
        # Debian's Autobahn 22 fails at WELCOME if the transport lacks this attribute.
        if not hasattr(factory.protocol, 'transport_details'):
            factory.protocol.transport_details = None
    else:
        factory = WampWebSocketClientFactory(session, url=url.geturl(), serializers=[JsonSerializer()])
    await asyncio.get_running_loop().create_connection(factory, url.hostname, url.port)
    await ended.wait()


asyncio.run(main())
