"""Serves a procedure from a Twisted program, and calls the stock service from there."""

import asyncio
from collections.abc import Callable, Coroutine, Generator
from typing import Any

from twisted.internet import asyncioreactor
from twisted.internet.defer import Deferred, inlineCallbacks, maybeDeferred
from wamp_service import Service

# This must run before any module imports twisted.internet.reactor.
loop = asyncio.new_event_loop()
asyncio.set_event_loop(loop)
asyncioreactor.install(loop)  # type: ignore[no-untyped-call]

service = Service()


def deferred(coroutine: Coroutine[Any, Any, Any]) -> "Deferred[Any]":
    """Runs a coroutine of the Service for Twisted code."""
    return Deferred.fromFuture(loop.create_task(coroutine))


def twisted_handler(function: Callable[..., Any]) -> Callable[..., Any]:
    """Makes a handler run in the reactor's thread, and awaits its Deferred."""

    async def handler(*args: Any, **kwargs: Any) -> Any:
        return await maybeDeferred(function, *args, **kwargs).asFuture(loop)

    return handler


@service.procedure("com.quotes.total")
@twisted_handler
@inlineCallbacks
def quote(item: str, count: int) -> Generator[Any, Any, Any]:
    cents = yield deferred(service.call("com.stock.price", item))
    return count * cents


def run_reactor() -> None:
    import twisted.internet.reactor

    reactor: Any = twisted.internet.reactor
    reactor.callWhenRunning(lambda: deferred(service.start()))
    reactor.addSystemEventTrigger("before", "shutdown", lambda: deferred(service.stop()))
    reactor.run()


if __name__ == "__main__":
    run_reactor()
