"""Keeps one session object over Autobahn's own reconnects, as the library's example does."""
import sys

from autobahn.twisted.wamp import ApplicationRunner, ApplicationSession
from autobahn.wamp.types import ComponentConfig, RegisterOptions


class Program(ApplicationSession):
    def onJoin(self, details):
        self.subscribe(lambda number: self.publish("com.myapp.recorded", "python", number), "com.myapp.reading")
        self.register(lambda: "python", "com.myapp.python", RegisterOptions(invoke="roundrobin"))


ApplicationRunner(sys.argv[1], "realm1").run(Program(ComponentConfig("realm1")), auto_reconnect=True)
