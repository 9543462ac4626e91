"""Guards against values for which Autobahn would end the session.

Autobahn decodes the log-in messages, and the messages of a program that uses Service.session directly.
"""

from typing import Any

from autobahn.wamp import message
from autobahn.wamp.exception import ApplicationError
from autobahn.wamp.serializer import JsonObjectSerializer, JsonSerializer, Serializer
from autobahn.wamp.types import CallResult

from . import _messages
from ._codec import Codec
from ._errors import INVALID_PAYLOAD
from ._json import JSON

# The keyword names that Autobahn itself passes to CallResult. A result's own keyword arguments would collide with them.
_RESULT_DETAILS = dict.fromkeys(["callee", "callee_authid", "callee_authrole", "forward_for"])


class _TolerantJson(JsonObjectSerializer):
    def serialize(self, obj: Any) -> Any:
        try:
            return super().serialize(obj)
        except UnicodeEncodeError:
            return JSON.dumps(obj)

    def unserialize(self, payload: bytes) -> Any:
        try:
            return super().unserialize(payload)
        except ValueError:
            return [JSON.decode(payload)]


class _JsonSerializer(JsonSerializer):
    """Autobahn's JSON serializer, with a fallback to the package's codec for values that Autobahn refuses."""

    def __init__(self) -> None:
        Serializer.__init__(self, _TolerantJson())


class _CodecAdapter:
    """Implements Autobahn's IObjectSerializer."""

    def __init__(self, codec: Codec) -> None:
        self.NAME = codec.name
        self.BINARY = codec.binary
        self.serialize = codec.dumps
        self._codec = codec

    def unserialize(self, payload: bytes) -> Any:
        return [self._codec.decode(payload)]


def serializer_for(codec: Codec) -> Any:
    """Returns the serializer with which Autobahn speaks the serialization of codec."""
    if codec is JSON:
        return _JsonSerializer()
    serializer = Serializer(_CodecAdapter(codec))
    serializer.SERIALIZER_ID = codec.name
    return serializer


def describe_keywords(error: Exception) -> str:
    return f"Autobahn cannot pass on these keyword arguments: {error!r}"


def deliverable(msg: Any) -> Any:
    """Returns msg, or an ERROR instead if msg answers a call with a keyword argument that Autobahn reserves.

    The check must run before Autobahn sees msg, because Autobahn removes the pending call before it fails.
    """
    try:
        if isinstance(msg, message.Result) and msg.kwargs and not msg.progress:
            CallResult(**_RESULT_DETAILS, **msg.kwargs)
        elif isinstance(msg, message.Error) and msg.kwargs and msg.request_type == _messages.CALL:
            ApplicationError(msg.error, **msg.kwargs)
    except (TypeError, AssertionError) as error:
        uri = msg.error if isinstance(msg, message.Error) else INVALID_PAYLOAD
        return message.Error(_messages.CALL, msg.request, uri, [describe_keywords(error)])
    return msg
