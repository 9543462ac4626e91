"""Logs who has called what, and adds the trace id to each line."""

import logging
import re
from collections.abc import Iterator
from contextvars import ContextVar

from app import service
from wamp_service import Incoming

log = logging.getLogger("app")
trace_id = ContextVar("trace_id", default="-")


class TraceFormatter(logging.Formatter):
    def format(self, record: logging.LogRecord) -> str:
        return f"trace={trace_id.get()} {super().format(record)}"


handler = logging.StreamHandler()
handler.setFormatter(TraceFormatter())
logging.basicConfig(level=logging.INFO, handlers=[handler])


@service.use
def audit(call: Incoming) -> Iterator[None]:
    found = re.search("[0-9a-f]{32}", str(call.details.get("_traceparent")))
    trace_id.set(found[0] if found else "-")
    log.info("%s %r by %r", call.kind, call.uri, call.authid)
    yield
