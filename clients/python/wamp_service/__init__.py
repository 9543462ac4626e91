"""WAMP services that fail over: reconnects, leases, terms and safe repeats on top of Autobahn."""

from autobahn.wamp.exception import ApplicationError
from autobahn.wamp.types import CallResult

from ._errors import CallError
from ._events import Event
from ._jobs import Lease
from ._procedures import Invocation
from ._service import Service, run

__all__ = ["ApplicationError", "CallError", "CallResult", "Event", "Invocation", "Lease", "Service", "run"]
