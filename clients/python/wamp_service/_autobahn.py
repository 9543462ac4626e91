"""Guards against values for which Autobahn would end the session.

Autobahn decodes the log-in messages, and the messages of a program that uses Service.session directly.
"""

from typing import Any

from autobahn.wamp import message
from autobahn.wamp.exception import ApplicationError
from autobahn.wamp.serializer import JsonObjectSerializer, JsonSerializer, Serializer
from autobahn.wamp.types import CallResult

from . import _json
from ._errors import INVALID_PAYLOAD

# The keyword names that Autobahn itself passes to CallResult. A result's own keyword arguments would collide with them.
_RESULT_DETAILS = dict.fromkeys(["callee", "callee_authid", "callee_authrole", "forward_for"])


class _Codec(JsonObjectSerializer):
    def serialize(self, obj: Any) -> Any:
        try:
            return super().serialize(obj)
        except UnicodeEncodeError:
            return _json.dumps(obj)

    def unserialize(self, payload: bytes) -> Any:
        try:
            return super().unserialize(payload)
        except ValueError:
            return [_json.decode(payload)]


class TolerantSerializer(JsonSerializer):
    """Autobahn's JSON serializer, with a fallback to the package's codec for values that Autobahn refuses."""

    def __init__(self) -> None:
        Serializer.__init__(self, _Codec())


def describe_keywords(error: Exception) -> str:
    return f"Autobahn cannot pass on these keyword arguments: {error!r}"


def deliverable(msg: Any) -> Any:
    """Returns msg, or an ERROR instead if msg answers a call with a keyword argument that Autobahn reserves.

    The check must run before Autobahn sees msg, because Autobahn removes the pending call before it fails.
    """
    try:
        if isinstance(msg, message.Result) and msg.kwargs and not msg.progress:
            CallResult(**_RESULT_DETAILS, **msg.kwargs)
        elif isinstance(msg, message.Error) and msg.kwargs and msg.request_type == _json.CALL:
            ApplicationError(msg.error, **msg.kwargs)
    except (TypeError, AssertionError) as error:
        uri = msg.error if isinstance(msg, message.Error) else INVALID_PAYLOAD
        return message.Error(_json.CALL, msg.request, uri, [describe_keywords(error)])
    return msg
