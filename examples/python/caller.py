"""Calls com.example.greet again and again."""

import asyncio

from wamp_service import CallError, Service

service = Service()


async def main() -> None:
    while not service.stopping:
        try:
            print(await service.call("com.example.greet", "world", idempotent=True), flush=True)
        except CallError as error:
            print("call failed:", error, flush=True)
        await asyncio.sleep(0.5)


if __name__ == "__main__":
    service.run(main)
