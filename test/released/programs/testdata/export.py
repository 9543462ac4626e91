from wamp_service import Service

service = Service()
made = 0


@service.procedure("com.export")
async def export(rows):
    global made
    for made in range(1, rows + 1):
        yield "x" * (1 << 20)


@service.procedure("com.made")
async def count():
    return made


service.run()
