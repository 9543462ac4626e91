"""Passes W3C Trace Context from a handler to its calls, and records spans if the program uses OpenTelemetry."""

import asyncio
import contextlib
import functools
import sys
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager
from contextvars import ContextVar
from typing import Any
from urllib.parse import urlsplit

from autobahn.wamp.exception import ApplicationError

from ._errors import CANCELED

Address = Callable[[], str | None]  # returns the URL of the router, if it is known

_OPERATIONS = {"PRODUCER": "publish", "CONSUMER": "process"}
# The details of the INVOCATION or EVENT that is being handled, by any Service of the process.
handled_details: ContextVar[Mapping[str, Any] | None] = ContextVar("wamp_service_trace", default=None)
_NO_SPAN = contextlib.nullcontext()


def is_tracing() -> bool:
    """Reports whether a request may need a span or trace options. Otherwise sending does nothing."""
    details = handled_details.get()
    return "opentelemetry.trace" in sys.modules or (details is not None and bool(_carrier(details)))


def sending(uri: str, kind: str, address: Address) -> AbstractContextManager[dict[str, str]]:
    """Returns a context manager that traces a call or publication and yields its trace options.

    kind is the name of a SpanKind.
    """
    tracer = _tracer()
    if not tracer:
        return contextlib.nullcontext(_as_options(_carrier(handled_details.get())))
    return _sending_span(tracer, uri, kind, address())


def handling(
    uri: str, kind: str, details: Mapping[str, Any], declared: str, address: Address
) -> AbstractContextManager[Any]:
    """Returns a context manager that traces a handler and yields its span or None.

    The span has the name of the declared URI, because a pattern can match any number of URIs.
    """
    handled_details.set(details)
    tracer = _tracer()
    if not tracer:
        return _NO_SPAN
    return _span(tracer, declared or "*", uri, kind, address(), _propagator().extract(_carrier(details)))


def set_status(span: Any, code: str) -> None:
    """Records how a call has ended: OK, or the URI of its error. The span may be None."""
    if span:
        span.set_attribute("rpc.response.status_code", code)


def _tracer() -> Any:
    """Returns the program's OpenTelemetry tracer, or None if it has set no provider.

    A program that has not imported OpenTelemetry cannot have set one, so the import is skipped then.
    """
    if "opentelemetry.trace" not in sys.modules:
        return None
    from opentelemetry import trace

    provider = trace.get_tracer_provider()
    return None if isinstance(provider, trace.ProxyTracerProvider) else _tracer_of(provider)


@functools.lru_cache(1)
def _tracer_of(provider: Any) -> Any:
    return provider.get_tracer("wamp_service")


@functools.cache
def _propagator() -> Any:
    """Returns the propagator for the format that routers read, whatever the program uses for HTTP."""
    from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator

    return TraceContextTextMapPropagator()


@contextlib.contextmanager
def _sending_span(tracer: Any, uri: str, kind: str, address: str | None) -> Iterator[dict[str, str]]:
    with _span(tracer, uri, uri, kind, address, None) as span:
        carrier: dict[str, str] = {}
        _propagator().inject(carrier)
        try:
            yield _as_options(carrier or _carrier(handled_details.get()))
        except ApplicationError as error:
            if kind == "CLIENT":
                set_status(span, error.error)
            raise


@contextlib.contextmanager
def _span(tracer: Any, name: str, uri: str, kind: str, address: str | None, parent: Any) -> Iterator[Any]:
    from opentelemetry.trace import SpanKind

    is_call = kind not in _OPERATIONS
    if is_call:
        attributes = {"rpc.system.name": "wamp", "rpc.method": uri}
    else:
        attributes = {
            "messaging.system": "wamp",
            "messaging.destination.name": uri,
            "messaging.operation.name": _OPERATIONS[kind],
        }
    host = urlsplit(address or "").hostname
    if host:
        attributes["server.address"] = host
    with contextlib.ExitStack() as undo, tracer.start_as_current_span(name, parent, SpanKind[kind], attributes) as span:
        try:
            yield span
        except asyncio.CancelledError:
            if is_call:
                set_status(span, CANCELED)
            raise
        except Exception as error:
            if isinstance(error, ApplicationError) and error.kwargs:
                # Recording the error calls str(error), in which Autobahn overwrites the keyword argument traceback.
                # Restore it afterwards.
                undo.callback(error.kwargs.update, dict(error.kwargs))
            span.set_attribute(
                "error.type", error.error if isinstance(error, ApplicationError) else type(error).__name__
            )
            raise
        if is_call:
            set_status(span, "OK")


def _carrier(details: Mapping[str, Any] | None) -> dict[str, str]:
    """Returns the trace context of a message under the names of its HTTP headers."""
    carrier = {}
    if details:
        for name in ("traceparent", "tracestate"):
            value = details.get("_" + name) or details.get(name)
            if isinstance(value, str):
                carrier[name] = value
    return carrier


def _as_options(carrier: Mapping[str, str]) -> dict[str, str]:
    return {"_" + name: value for name, value in carrier.items()}
