from wamp_service import Lease, Service

service = Service()


@service.procedure("com.example.greet")
async def greet(name: str) -> str:
    if name == "debugger":
        breakpoint()
    return f"Hello {name}, from {service.instance}"


@service.job
async def work(lease: Lease) -> None:
    print("the job runs in", service.instance, flush=True)
    await lease.sleep()


if __name__ == "__main__":
    service.run()
