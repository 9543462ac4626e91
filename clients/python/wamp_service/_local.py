"""Calls of a stopping service to its own procedures.

A service that stops has unregistered while its last handlers run, and the routers keep its standby waiting until they
have answered. If such a handler called a procedure of its own service, the routers would have to activate the standby
beside it. So that call runs in this process instead, in the term of the handler.
"""

import asyncio
from collections.abc import Callable
from typing import Any

from . import _json
from ._errors import CallError, PayloadError
from ._json import Message
from ._session import Receiver, Request

_REQUEST = 1


class LocalSession:
    """Replaces Session for both caller and callee of an in-process call. Messages are encoded as for a router."""

    def __init__(self, begin: Callable[["LocalSession", Message], None], term: int, max_message_size: int) -> None:
        # With this flag, an error of the handler is never mistaken for a router's refusal.
        self.abilities: dict[str, Any] = {"x_marks_refusals": True}
        self.interrupts: dict[int, Callable[[bool], object]] = {}
        self._begin = begin
        self._term = term
        self.max_message_size = max_message_size
        self._request = Request(_json.CALL, _REQUEST, asyncio.get_running_loop().create_future(), None)
        self._writable = asyncio.Event()
        self._writable.set()

    def request(self, kind: int, rest: bytes, on_answer: Receiver | None = None) -> Request:
        """Starts the handler for a CALL."""
        self._request.on_answer = on_answer
        try:
            call = _json.decode(_json.encode(kind, _REQUEST, rest, self.max_message_size))
        except PayloadError as error:
            self._request.answer.set_exception(error.for_caller())
        else:
            self._begin(self, [_json.INVOCATION, _REQUEST, 0, {**call[2], "_term": self._term}, *call[4:]])
        return self._request

    def cancel(self, request: Request) -> None:
        if request.id in self.interrupts:
            self.interrupts[request.id](False)

    def send(self, kind: int, request: int, rest: bytes) -> bool:
        """Delivers the handler's YIELD or ERROR. It raises PayloadError."""
        answer = self._request.answer
        if answer.done():
            return False
        data = _json.encode(kind, request, rest, self.max_message_size)
        msg = _json.decode(data)
        if kind == _json.ERROR:
            answer.set_exception(CallError(msg[4], *_json.arguments(msg, 5)))
        elif not msg[2].get("progress"):
            answer.set_result(msg)  # YIELD has the fields of RESULT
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
