"""A callee of Autobahn|Python that finishes its calls when it is stopped.

worker.py URL REALM PROCEDURE. A call takes as many milliseconds as its first argument says.
"""
import asyncio
import signal
import sys

from autobahn.asyncio.wamp import ApplicationRunner, ApplicationSession

URL, REALM, PROCEDURE = sys.argv[1:]


class Worker(ApplicationSession):
    async def onJoin(self, details):
        self.running = 0
        registration = await self.register(self.work, PROCEDURE)
        print('registered', flush=True)
        stop = lambda: asyncio.ensure_future(self.finish(registration))
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stop)

    async def work(self, ms):
        self.running += 1
        try:
            await asyncio.sleep(ms / 1000)
            return 'done'
        finally:
            self.running -= 1

    async def finish(self, registration):
        await registration.unregister()
        while self.running:
            await asyncio.sleep(0.1)
        # Give the library time to send the last result before the session closes.
        await asyncio.sleep(0.1)
        self.leave()

    def onDisconnect(self):
        asyncio.get_event_loop().stop()


ApplicationRunner(URL, REALM).run(Worker)
