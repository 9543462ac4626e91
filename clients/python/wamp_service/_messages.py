"""The types and fields of WAMP's messages."""

from types import NoneType
from typing import Any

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

# A Message is the list of its fields, beginning with its type.
Message = list[Any]


def is_encrypted(message: Message, index: int) -> bool:
    """Reports whether a message has an opaque payload in place of the arguments, which begin at an index."""
    return len(message) > index and not isinstance(message[index], (list, NoneType))


def arguments(message: Message, index: int) -> tuple[list[Any], dict[str, Any]]:
    """Returns the positional and keyword arguments of a message, which begin at an index. Check is_encrypted first."""
    count = len(message) - index
    args = message[index] if count > 0 else None
    kwargs = message[index + 1] if count > 1 else None
    return args if type(args) is list else [], kwargs if type(kwargs) is dict else {}
