from wamp_service import CallError, Service

service = Service()


async def main() -> None:
    try:
        print(await service.call("com.stock.price", "sofa"))
    except CallError as error:
        if error.error != "com.stock.error.unknown_item":
            raise
        print("not for sale:", error.args[0])


if __name__ == "__main__":
    service.run(main)
