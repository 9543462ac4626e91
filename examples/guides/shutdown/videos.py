"""A worker whose calls take a while. It finishes them before it exits."""

import asyncio

from wamp_service import Service

service = Service()


@service.procedure("com.videos.convert")
async def convert(seconds: int) -> str:
    print("conversion started", flush=True)
    await asyncio.sleep(seconds)
    print("conversion finished", flush=True)
    return f"converted by {service.instance}"


if __name__ == "__main__":
    service.run()  # returns when the shutdown is complete
    print("cleaning up")
