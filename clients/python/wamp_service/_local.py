"""Calls of a stopping service to its own procedures.

A stopping service unregisters its procedures while its last handlers still run, and the routers activate its standby
only when those have answered. If such a handler called its own service through a router, the standby would have to
become active too early. So that call runs in this process instead, with the calling handler's term (fencing token).
"""

import asyncio
from collections.abc import Callable, Sequence
from typing import Any

from . import _messages
from ._codec import Codec, Payload
from ._errors import CallError, PayloadError
from ._messages import Message
from ._session import Receiver, Request

_REQUEST = 1


class LocalSession:
    """Replaces Session for both caller and callee of an in-process call. Messages are encoded as for a router."""

    def __init__(
        self, codec: Codec, begin: Callable[["LocalSession", Message], None], term: int, max_message_size: int
    ) -> None:
        # Simulated WELCOME details. x_marks_refusals keeps a handler's error from being mistaken for a router's refusal
        # of the call.
        self.abilities: dict[str, Any] = {"x_marks_refusals": True}
        self.interrupts: dict[int, Callable[[bool], object]] = {}
        self.codec = codec
        self._begin = begin
        self._term = term
        self.max_message_size = max_message_size
        self._request = Request(_messages.CALL, _REQUEST, asyncio.get_running_loop().create_future(), None)
        self._writable = asyncio.Event()
        self._writable.set()

    def request(self, kind: int, fields: Sequence[Any], payload: Payload, on_answer: Receiver | None = None) -> Request:
        """Starts the handler for a CALL."""
        self._request.on_answer = on_answer
        try:
            call = self.codec.decode(self.codec.message(kind, _REQUEST, fields, payload, self.max_message_size))
        except PayloadError as error:
            self._request.answer.set_exception(error.for_caller())
        else:
            self._begin(self, [_messages.INVOCATION, _REQUEST, 0, {**call[2], "_term": self._term}, *call[4:]])
        return self._request

    def cancel(self, request: Request) -> None:
        if request.id in self.interrupts:
            self.interrupts[request.id](False)

    def send(self, kind: int, request: int, fields: Sequence[Any], payload: Payload) -> bool:
        """Delivers the handler's YIELD or ERROR. It raises PayloadError."""
        answer = self._request.answer
        if answer.done():
            return False
        data = self.codec.message(kind, request, fields, payload, self.max_message_size)
        msg = self.codec.decode(data)
        if kind == _messages.ERROR:
            answer.set_exception(CallError(msg[4], *_messages.arguments(msg, 5)))
        elif not msg[2].get("progress"):
            # A YIELD has the same fields as a RESULT, so the caller gets it unchanged.
            answer.set_result(msg)
        elif self._request.on_answer:
            self._request.on_answer(msg, data)
        return True

    def set_reader_lagging(self, _: Request, behind: bool) -> None:
        if behind:
            self._writable.clear()
        else:
            self._writable.set()

    async def wait_until_writable(self) -> None:
        await self._writable.wait()
