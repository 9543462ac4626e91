from wamp_service import PublishOptions, Service

service = Service()


async def main() -> None:
    options = PublishOptions(custom={"_request_id": "r-42"})
    await service.publish("com.example.greeting", "Eve", options=options)


if __name__ == "__main__":
    service.run(main)
