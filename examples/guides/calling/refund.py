from wamp_service import CallOptions, Service

service = Service()


async def main() -> None:
    options = CallOptions(custom={"_request_id": "r-42"})
    print(await service.call("com.payments.refund", 2500, options=options))


if __name__ == "__main__":
    service.run(main)
