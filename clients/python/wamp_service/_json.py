"""WAMP's JSON, in which binary data is a string: the character \\0 and base64.

Arguments are encoded once, and each message that carries them is assembled from those bytes. So a retried call sends
the data that it was given, whatever the program has done with it since.
"""

import base64
import dataclasses
import datetime
import decimal
import enum
import json
import threading
import uuid
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from ._errors import INVALID_PAYLOAD, PAYLOAD_SIZE_EXCEEDED, PayloadError
from ._models import BINARY, as_objects, dump, is_model
from ._options import Options, warn_once

WELCOME = 2
GOODBYE = 6
ERROR = 8
PUBLISH = 16
PUBLISHED = 17
SUBSCRIBE = 32
SUBSCRIBED = 33
UNSUBSCRIBE = 34
UNSUBSCRIBED = 35
EVENT = 36
CALL = 48
CANCEL = 49
RESULT = 50
REGISTER = 64
REGISTERED = 65
UNREGISTER = 66
UNREGISTERED = 67
INVOCATION = 68
INTERRUPT = 69
YIELD = 70

# UTF-8 has no form for half a surrogate pair. This error handler writes it as an escape of JSON.
_ESCAPE = "backslashreplace"

# A Message is the list of its fields, beginning with its type.
Message = list[Any]


class _Encoding(threading.local):
    """The per-thread state of one call of the function fields."""

    def __init__(self) -> None:
        # Maps the id of each pydantic model with an iterator to the model and its dump. A second dump would find the
        # iterator exhausted. Other dumps are not kept, because they are many times larger than their JSON.
        self.dumps: dict[int, tuple[Any, Any]] = {}


_encoding = _Encoding()


def _dump_once(model: Any) -> Any:
    known = _encoding.dumps.get(id(model))
    if known:
        return known[1]
    written, consumed = dump(model)
    if consumed:
        _encoding.dumps[id(model)] = (model, written)  # the reference keeps the id from being reused
    return written


def _to_json(value: Any) -> Any:
    """Converts a value of a non-JSON type for sending, or raises TypeError."""
    if isinstance(value, BINARY):
        return "\0" + base64.b64encode(value).decode()
    if isinstance(value, enum.Enum):
        return value.value
    if isinstance(value, datetime.date | datetime.time):
        return value.isoformat()
    if isinstance(value, uuid.UUID | decimal.Decimal):
        return str(value)
    if is_model(value):
        return _dump_once(value)
    if isinstance(value, Options):
        return value._to_data()
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    raise TypeError(f"a value of type {type(value).__name__} cannot be sent")


def _to_size(value: Any) -> Any:
    """Like _to_json, but for a size estimate.

    It omits values that only pydantic can serialize, since that may consume an iterator.
    """
    if is_model(value):
        return as_objects(value)
    if isinstance(value, set | frozenset):
        return list(value)
    try:
        return _to_json(value)
    except TypeError:
        return 0


def _converted(value: Any, convert: Callable[[Any], Any]) -> Any:
    """Returns a copy of value in which convert has replaced each key and value of a non-JSON type."""
    if isinstance(value, str | int | float | None):
        return value
    if isinstance(value, dict):
        return {_converted(key, convert): _converted(item, convert) for key, item in value.items()}
    if isinstance(value, list | tuple):
        return tuple(_converted(item, convert) for item in value)
    return _converted(convert(value), convert)


_encoder = json.JSONEncoder(separators=(",", ":"), ensure_ascii=False, default=_to_json)
_size_encoder = json.JSONEncoder(separators=(",", ":"), ensure_ascii=False, default=_to_size)


def fields(*values: Any) -> bytes:
    """Encodes values as message fields, each preceded by a comma. It raises PayloadError."""
    try:
        try:
            text = _encoder.encode(values)
        except TypeError:  # the encoder converts values, but no keys
            text = _encoder.encode(_converted(values, _to_json))
        return b"," + text[1:-1].encode("utf-8", _ESCAPE)
    except Exception as error:
        raise PayloadError(INVALID_PAYLOAD, f"not valid JSON: {error}") from None
    finally:
        _encoding.dumps.clear()


def dumps(value: Any) -> bytes:
    """Returns one value as JSON. It raises PayloadError."""
    return fields(value)[1:]


def estimate_size(value: Any) -> int:
    """Returns a low estimate of the bytes that value adds to a JSON list. It does not modify value."""
    try:
        try:
            text = _size_encoder.encode(value)
        except TypeError:  # the encoder converts values, but no keys
            text = _size_encoder.encode(_converted(value, _to_size))
        return len(text.encode("utf-8", _ESCAPE)) + 1
    except Exception:  # the list is encoded later, which reports the error
        return 1


def payload(args: Sequence[Any], kwargs: Mapping[str, Any] | None = None) -> bytes:
    """Encodes args and kwargs as the trailing fields of a message. It raises PayloadError."""
    if kwargs:
        return fields(args, kwargs)
    return fields(args) if args else b""


def encode(kind: int, request: int, rest: bytes, max_size: int) -> bytes:
    """Returns a message, or raises PayloadError. A router ends the session for a message above its limit."""
    if kind == ERROR:
        data = b"[%d,%d,%d%b]" % (ERROR, INVOCATION, request, rest)
    else:
        data = b"[%d,%d%b]" % (kind, request, rest)
    if len(data) > max_size:
        raise PayloadError(PAYLOAD_SIZE_EXCEEDED, f"the message has {len(data)} bytes, and the limit is {max_size}")
    return data


def decode(data: bytes) -> Message:
    try:
        message: Message = json.loads(data.decode())
    except ValueError:
        message = json.loads(data.decode(), parse_int=_integer_or_digits)
    return _with_bytes(message) if b'"\\u0000' in data else message


def _integer_or_digits(digits: str) -> int | str:
    """Keeps an integer as text if it has more digits than Python converts."""
    try:
        return int(digits)
    except ValueError:
        return digits


def _with_bytes(value: Any) -> Any:
    if isinstance(value, list):
        return [_with_bytes(item) for item in value]
    if isinstance(value, dict):
        return {key: _with_bytes(item) for key, item in value.items()}
    if isinstance(value, str) and value.startswith("\0"):
        try:
            return base64.b64decode(value[1:], validate=True)
        except ValueError:
            return value
    return value


def arguments(message: Message, index: int) -> tuple[list[Any], dict[str, Any]]:
    """Returns the positional and keyword arguments of a message, which begin at an index."""
    args = message[index] if len(message) > index else None
    kwargs = message[index + 1] if len(message) > index + 1 else None
    if not isinstance(args, list):
        if args is not None:
            warn_once("enc_algo", "an encrypted payload (enc_algo) cannot be read, and is treated as no arguments")
        args = []
    return args, kwargs if isinstance(kwargs, dict) else {}
