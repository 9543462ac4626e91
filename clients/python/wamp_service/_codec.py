"""The base of the serializations.

Arguments are encoded once, and each message that carries them is assembled from those bytes. So a retried call sends
the data that it was given, whatever the program has done with it since.
"""

import abc
from collections.abc import Mapping, Sequence
from typing import Any, ClassVar

from . import _messages
from ._errors import PAYLOAD_SIZE_EXCEEDED, PayloadError
from ._messages import Message
from ._models import dump_lists
from ._values import encoding, explain

# A Payload has the encoded trailing fields of a message: none, the arguments, or those and the keyword arguments.
Payload = tuple[bytes, ...]


class Codec(abc.ABC):
    """A serialization. The methods that encode raise PayloadError."""

    name: ClassVar[str]  # the value of WAMP_SERIALIZER, and the end of the WebSocket subprotocol
    binary: ClassVar[bool]  # whether messages travel in binary WebSocket frames

    @abc.abstractmethod
    def decode(self, data: bytes) -> Message:
        """Decodes a message. No value that a router passes on makes it fail."""

    @abc.abstractmethod
    def array(self, items: Sequence[bytes]) -> bytes:
        """Returns the array of encoded items."""

    @abc.abstractmethod
    def _encode(self, value: Any) -> bytes:
        """Encodes a value, or raises any exception."""

    @abc.abstractmethod
    def _extend(self, fields: Message, payload: Payload) -> bytes:
        """Like _encode, for the array of fields and payload. fields has at most five items."""

    @abc.abstractmethod
    def _check_text(self, text: str) -> None:
        """Raises UnsendableError for a string that the serialization lacks."""

    def dumps(self, value: Any, name: str = "value") -> bytes:
        """Encodes one value. The place in an error begins with name."""
        try:
            return self._encode(value)
        except Exception as error:
            raise explain(error, {name: value}, self._check_text) from None
        finally:
            encoding.dumps.clear()

    def payload(self, args: Sequence[Any], kwargs: Mapping[str, Any] | None = None) -> Payload:
        try:
            if kwargs:
                named = dict(zip(kwargs, dump_lists(kwargs.values()), strict=True))
                return self._encode(dump_lists(args)), self._encode(named)
            return (self._encode(dump_lists(args)),) if args else ()
        except Exception as error:
            raise explain(error, {"args": args, "kwargs": kwargs}, self._check_text) from None
        finally:
            encoding.dumps.clear()

    def result(self, value: Any) -> Payload:
        """Like payload, for the only value of a result."""
        try:
            return (self._encode(dump_lists((value,))),)
        except Exception as error:
            raise explain(error, {"result": value}, self._check_text) from None
        finally:
            encoding.dumps.clear()

    def message(self, kind: int, request: int, fields: Sequence[Any], payload: Payload, max_size: int) -> bytes:
        """Returns a message. fields are those between the request id and the payload.

        It refuses a message above max_size, for which a router would end the session.
        """
        head = [kind, _messages.INVOCATION, request, *fields] if kind == _messages.ERROR else [kind, request, *fields]
        try:
            data = self._extend(head, payload)
        except Exception as error:
            raise explain(error, {"message": head}, self._check_text) from None
        if len(data) > max_size:
            raise PayloadError(PAYLOAD_SIZE_EXCEEDED, f"the message has {len(data)} bytes, and the limit is {max_size}")
        return data
