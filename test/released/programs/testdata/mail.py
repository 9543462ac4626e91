import threading
import time

from wamp_service import Service

service = Service()


def send_mail():
    time.sleep(2)
    print("mail sent")


@service.procedure("com.shop.order")
def order():
    threading.Thread(target=send_mail).start()


service.run()
