"""Passes W3C Trace Context from a handler to its calls, and records spans if the program uses OpenTelemetry."""

import contextlib
import functools
import sys
from collections.abc import Iterator, Mapping
from contextlib import AbstractContextManager
from contextvars import ContextVar
from typing import Any

from autobahn.wamp.exception import ApplicationError

# The details of the INVOCATION or EVENT that is being handled, by any Service of the process.
_handled: ContextVar[Mapping[str, Any] | None] = ContextVar("wamp_service_trace", default=None)


def sending(uri: str, kind: str) -> AbstractContextManager[dict[str, str]]:
    """Encloses a call or publication, and provides its options. kind is the name of a SpanKind."""
    tracer = _tracer()
    if not tracer:
        return contextlib.nullcontext(_as_options(_carrier(_handled.get())))
    return _span(tracer, uri, uri, kind, None)


def handling(uri: str, kind: str, details: Mapping[str, Any], declared: str) -> AbstractContextManager[object]:
    """Encloses a handler. The span has the name of the declared URI, because a pattern can match any number."""
    _handled.set(details)
    tracer = _tracer()
    if not tracer:
        return contextlib.nullcontext()
    return _span(tracer, declared or "*", uri, kind, _propagator().extract(_carrier(details)))


def _tracer() -> Any:
    """Returns the program's tracer, or None. A program that has set a provider has imported the API."""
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
def _span(tracer: Any, name: str, uri: str, kind: str, parent: Any) -> Iterator[dict[str, str]]:
    from opentelemetry.trace import SpanKind

    if kind in ("CLIENT", "SERVER"):
        attributes = {"rpc.system.name": "wamp", "rpc.method": uri}
    else:
        attributes = {"messaging.system": "wamp", "messaging.destination.name": uri}
    with tracer.start_as_current_span(name, parent, SpanKind[kind], attributes) as span:
        carrier: dict[str, str] = {}
        _propagator().inject(carrier)
        try:
            yield _as_options(carrier or _carrier(_handled.get()))
        except Exception as error:
            span.set_attribute(
                "error.type", error.error if isinstance(error, ApplicationError) else type(error).__name__
            )
            raise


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
