from wamp_service import Service

service = Service()


@service.subscribe("com.example.status", retained=True)
async def show(status: str) -> None:
    print("the shop is", status, flush=True)


if __name__ == "__main__":
    service.run()
