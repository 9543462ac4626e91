"""Registers a procedure for each device that is attached to this gateway."""

from wamp_service import Registration, Service

service = Service()
devices: dict[str, Registration] = {}


async def attach(device: str) -> None:
    async def read() -> str:
        return f"{device} at {service.instance}"

    if device not in devices:
        devices[device] = service.register(f"device.{device}.read", read)


async def detach(device: str) -> None:
    if registration := devices.pop(device, None):
        registration.unregister()


# A real gateway calls these functions when it discovers or loses a device.
service.procedure(f"gateway.{service.instance}.attach")(attach)
service.procedure(f"gateway.{service.instance}.detach")(detach)

if __name__ == "__main__":
    service.run()
