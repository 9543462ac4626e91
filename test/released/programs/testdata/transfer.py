import asyncio

from wamp_service import Service

service = Service()


@service.procedure("com.bank.transfer")
async def transfer():
    print("debited")
    await asyncio.sleep(2)
    print("credited")


service.run()
