from wamp_service import Service

service = Service()
service.procedure("com.ledger.book")(lambda: 1)
service.procedure("com.search.find")(lambda: 1)
started = False


@service.job
async def settle(lease):
    global started
    if not started:
        print("working")
    started = True
    while not lease.finishing:
        await lease.sleep(0.2)


service.run()
