"""Answers com.example.greet. Start it twice: the first is active, the second stands by."""

from wamp_service import Lease, Service

service = Service()


@service.procedure("com.example.greet", invoke="first")
async def greet(name: str) -> str:
    await service.publish("com.example.greeting", name, service.instance)
    return f"Hello {name}, from {service.instance}"


@service.job
async def background_job(lease: Lease) -> None:  # runs in the active instance alone
    print(service.instance, "is active", flush=True)
    try:
        while not lease.finishing:
            await lease.sleep(1)  # one step of the work; pass lease.term to your database
    finally:
        print(service.instance, "is standby", flush=True)


if __name__ == "__main__":
    print(service.instance, "is standby", flush=True)
    service.run()
