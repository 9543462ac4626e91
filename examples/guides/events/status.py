from wamp_service import PublishOptions, Service

service = Service()


async def main() -> None:
    await service.publish("com.example.status", "open", options=PublishOptions(retain=True))


if __name__ == "__main__":
    service.run(main)
