from wamp_service import Service

service = Service()


@service.subscribe("com.example.greeting")
async def audit(name: str) -> None:
    request_id = service.event.details.get("_request_id", "none")
    print(f"{name} was greeted in request {request_id}", flush=True)


if __name__ == "__main__":
    service.run()
