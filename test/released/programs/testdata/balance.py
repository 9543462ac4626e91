from wamp_service import Service

service = Service(threads=1)
balance = 0


def book():
    global balance
    before = balance
    balance = before + service.from_thread(service.call("com.fees.get"))


service.procedure("com.bank.deposit")(book)
service.procedure("com.bank.refund")(book)
service.procedure("com.bank.balance")(lambda: balance)
service.run()
