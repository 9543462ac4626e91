import asyncio
import os

from autobahn.asyncio.wamp import ApplicationRunner, ApplicationSession
from autobahn.wamp.types import RegisterOptions


class Files(ApplicationSession):
    async def onJoin(self, details):
        await self.register(self.download, "com.download", RegisterOptions(details_arg="details"))
        print("registered")

    async def download(self, details):
        for _ in range(40):
            details.progress("x" * 1_000_000)
            await asyncio.sleep(0)

    def onDisconnect(self):
        print("disconnected")


# ApplicationRunner pings every 10 s, and closes the connection if the answer takes 5 s.
ApplicationRunner(os.environ["WAMP_ADDRESS"], "realm1").run(Files, log_level="critical")
