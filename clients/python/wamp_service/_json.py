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
import math
import threading
import uuid
from collections.abc import Mapping, Sequence
from typing import Any

from ._errors import INVALID_PAYLOAD, PAYLOAD_SIZE_EXCEEDED, PayloadError, UnsendableError
from ._models import BINARY, binary_as_text, dump, is_model
from ._options import Options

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

ENCRYPTED = "an encrypted payload (enc_algo) cannot be read"

# UTF-8 has no form for half a surrogate pair. This error handler writes it as an escape of JSON.
_ESCAPE = "backslashreplace"

# A Message is the list of its fields, beginning with its type.
Message = list[Any]


class _Encoding(threading.local):
    """The per-thread state of one call of _encode."""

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
    """Converts a value of a non-JSON type for sending, or raises UnsendableError."""
    if isinstance(value, BINARY):
        return binary_as_text(value)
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
    raise UnsendableError(f"a value of type {type(value).__name__} cannot be sent")


def _converted(value: Any) -> Any:
    """Returns a copy of value in which _to_json has replaced each key and value of a non-JSON type."""
    if isinstance(value, str | int | float | None):
        return value
    if isinstance(value, dict):
        return {_converted(key): _converted(item) for key, item in value.items()}
    if isinstance(value, list | tuple):
        return tuple(_converted(item) for item in value)
    return _converted(_to_json(value))


_encoder = json.JSONEncoder(separators=(",", ":"), ensure_ascii=False, allow_nan=False, default=_to_json)


def _encode(values: Sequence[Any], roots: Mapping[str, Any]) -> bytes:
    """Encodes values as message fields. roots has the same data, under the names with which an error's place begins."""
    try:
        try:
            text = _encoder.encode(values)
        except TypeError:  # the encoder converts values, but no keys
            text = _encoder.encode(_converted(values))
        return b"," + text[1:-1].encode("utf-8", _ESCAPE)
    except Exception as error:
        raise _explain(error, roots) from None
    finally:
        _encoding.dumps.clear()


def _explain(error: Exception, roots: Mapping[str, Any]) -> PayloadError:
    """Returns the error for data that the encoder has refused, with the place of the first value at fault."""
    for name, value in roots.items():
        try:
            _check(value, name, set())
        except PayloadError as located:
            return located
        except RecursionError:
            return PayloadError(INVALID_PAYLOAD, f"{name}: the value is nested too deeply")
    return PayloadError(INVALID_PAYLOAD, "not valid JSON", error)


def _check(value: Any, place: str, enclosing: set[int]) -> None:
    """Raises PayloadError if value cannot be encoded. enclosing has the ids of the values that contain it."""
    if id(value) in enclosing:
        raise PayloadError(INVALID_PAYLOAD, f"{place}: the value contains itself")
    try:
        parts = _parts(value)
    except UnsendableError as error:
        raise PayloadError(INVALID_PAYLOAD, f"{place}: {error}") from None
    except RecursionError:
        raise
    except Exception as error:
        reason = f"{place}: the value of type {type(value).__name__} cannot be converted"
        raise PayloadError(INVALID_PAYLOAD, reason, error) from None
    enclosing.add(id(value))
    for step, part in parts:
        _check(part, place + step, enclosing)
    enclosing.remove(id(value))


def _parts(value: Any) -> list[tuple[str, Any]]:
    """Returns the values directly inside a value, each with its step in a place. It raises if value is at fault."""
    if isinstance(value, dict):
        return [(_step(key), item) for key, item in value.items()]
    if isinstance(value, list | tuple):
        return [(f"[{index}]", item) for index, item in enumerate(value)]
    if not isinstance(value, str | int | float | None):
        return [("", _to_json(value))]
    if isinstance(value, float) and not math.isfinite(value):
        raise UnsendableError(f"{json.dumps(value)} is not a finite number")
    _encoder.encode(value)  # an integer can have too many digits
    return []


def _step(key: Any) -> str:
    try:
        [text] = json.loads(_encoder.encode({_converted(key): None}))
    except (TypeError, ValueError):
        raise UnsendableError(f"a key of type {type(key).__name__} cannot be sent") from None
    return f".{text}" if text.isidentifier() else f"[{json.dumps(text)}]"


def fields(*values: Any) -> bytes:
    """Encodes values as message fields, each preceded by a comma. It raises PayloadError."""
    return _encode(values, {})


def dumps(value: Any, name: str = "value") -> bytes:
    """Returns one value as JSON. It raises PayloadError, whose place begins with name."""
    return _encode([value], {name: value})[1:]


def payload(args: Sequence[Any], kwargs: Mapping[str, Any] | None = None) -> bytes:
    """Encodes args and kwargs as the trailing fields of a message. It raises PayloadError."""
    if kwargs:
        return _encode([args, kwargs], {"args": args, "kwargs": kwargs})
    return _encode([args], {"args": args}) if args else b""


def result(value: Any) -> bytes:
    """Like payload, for the only value of a result."""
    return _encode([[value]], {"result": value})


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


def is_encrypted(message: Message, index: int) -> bool:
    """Reports whether a message has an opaque payload in place of the arguments, which begin at an index."""
    return len(message) > index and not isinstance(message[index], list | None)


def arguments(message: Message, index: int) -> tuple[list[Any], dict[str, Any]]:
    """Returns the positional and keyword arguments of a message, which begin at an index. Check is_encrypted first."""
    args = message[index] if len(message) > index else None
    kwargs = message[index + 1] if len(message) > index + 1 else None
    return args if isinstance(args, list) else [], kwargs if isinstance(kwargs, dict) else {}
