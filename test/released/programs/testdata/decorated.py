import functools
import inspect

from wamp_service import Service

service = Service()


def by_name(handler):
    @functools.wraps(handler)
    def wrapper(*args, **kwargs):
        return handler(**inspect.getcallargs(handler, *args, **kwargs))

    return wrapper


def with_fee(handler):
    @functools.wraps(handler)
    def wrapper(*args):
        return handler(1, *args)

    return wrapper


def register_procedures():
    # The handlers are nested so that their __qualname__ differs from the __name__ that these decorators report.
    @service.procedure("com.shop.label")
    @functools.singledispatch
    def label(item):
        return str(item)

    @service.procedure("com.shop.order")
    @by_name
    def order(item):
        return item

    @service.procedure("com.shop.total")
    @with_fee
    def total(fee, price):
        return "EUR " + (fee + price)  # the handler's own mistake


register_procedures()
service.run()
