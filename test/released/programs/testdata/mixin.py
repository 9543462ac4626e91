from wamp_service import Service


class Registry:
    def register(self, uri, handler):
        self.procedure(f"com.{uri}")(handler)
        return self


class App(Service, Registry):
    pass


App().register("ping", lambda: "pong").run()
