"""Registers a procedure for each world of a game, in the active instance and in its standby."""

from wamp_service import Registration, Service

service = Service()
worlds: dict[str, Registration] = {}


@service.procedure("com.game.host")
async def host() -> str:
    return service.instance


@service.subscribe("com.game.created")
async def on_created(world: str) -> None:  # runs in every instance
    async def describe() -> str:
        return f"{world} at {service.instance}"

    if world not in worlds:
        worlds[world] = service.register(f"com.game.world.{world}.describe", describe)


@service.subscribe("com.game.decided")
async def on_decided(decision: str) -> None:
    if not service.active:
        return
    print(service.instance, "books", decision, flush=True)


if __name__ == "__main__":
    service.run()
