from wamp_service import CallError, Service

service = Service()


async def main() -> None:
    try:
        print(await service.call("com.desk.work", timeout=100))
    except CallError:
        print("failed")


service.run(main)
