"""Runs a program with a tracer that prints each span, as opentelemetry-instrument would run it with an exporter."""

import os
import runpy
import sys

from opentelemetry import trace
from opentelemetry.sdk.trace import ReadableSpan, TracerProvider
from opentelemetry.sdk.trace.export import ConsoleSpanExporter, SimpleSpanProcessor


def describe(span: ReadableSpan) -> str:
    assert span.context
    parent = span.parent.span_id if span.parent else 0
    return f"{span.context.trace_id:032x} {span.context.span_id:016x} {parent:016x} {span.kind.name} {span.name}\n"


provider = TracerProvider()
provider.add_span_processor(SimpleSpanProcessor(ConsoleSpanExporter(formatter=describe)))
trace.set_tracer_provider(provider)
sys.path.insert(0, os.path.dirname(sys.argv[1]))
runpy.run_path(sys.argv[1], run_name="__main__")
