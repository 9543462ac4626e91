"""Prints each event of com.example.greeting once, also across reconnects. See docs/events.md."""

from wamp_service import Service

service = Service()


@service.subscribe("com.example.greeting", on_gap=lambda: print("events may be missing", flush=True))
async def on_greeting(*args: object) -> None:
    print("event", *args, flush=True)


if __name__ == "__main__":
    service.run()
