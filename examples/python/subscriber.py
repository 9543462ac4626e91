"""Prints the events of com.example.greeting."""

from wamp_service import Service

service = Service()


@service.subscribe("com.example.greeting")
async def on_greeting(name: str, instance: str) -> None:
    print(instance, "greets", name, flush=True)


if __name__ == "__main__":
    service.run()
