from wamp_service import Service


class App(Service):
    def use(self, uri, handler):
        self.procedure(uri)(handler)
        return self


App().use("com.ping", lambda: "pong").run()
