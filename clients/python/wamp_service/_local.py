"""Calls of a stopping service to its own procedures.

A service that stops has unregistered while its last handlers run, and the routers keep its standby waiting until they
have answered. If such a handler called a procedure of its own service, the routers would have to activate the standby
beside it. So that call runs in this process instead, in the term of the handler.
"""

import asyncio
from collections.abc import Callable
from typing import Any

from autobahn.wamp import message

from ._errors import CallError, PayloadError
from ._transport import decode, encode

_REQUEST = 1


class LocalSession:
    """Takes the place of Session for both sides of one call. Messages are converted as if they had passed a router."""

    def __init__(
        self, begin: Callable[["LocalSession", Any, dict[str, Any]], None], term: int, max_message_size: int
    ) -> None:
        self.abilities: dict[str, Any] = {"x_marks_refusals": True}  # no error of the handler is a refusal
        self.ended = asyncio.Event()
        self.interrupts: dict[int, Callable[[], object]] = {}
        self._begin = begin
        self._term = term
        self._max_message_size = max_message_size
        self._answer: asyncio.Future[Any] = asyncio.get_running_loop().create_future()
        self._on_answer: Callable[[Any], None]  # set by request

    def request(self, build: Callable[[int], Any], on_answer: Callable[[Any], None]) -> Any:
        """Starts the handler with the CALL that build returns, and returns a future for the final answer."""
        try:
            call = self._convert(build(_REQUEST))
        except PayloadError as error:
            raise error.for_caller() from None
        self._on_answer = on_answer
        self._begin(self, call, {"_term": self._term, "transaction_hash": call.transaction_hash})
        return self._answer

    def send(self, msg: Any) -> bool:
        """Delivers the caller's CANCEL, or the handler's YIELD or ERROR. It raises PayloadError."""
        if isinstance(msg, message.Cancel) and _REQUEST in self.interrupts:
            self.interrupts[_REQUEST]()
        if self._answer.done():
            return False
        msg = self._convert(msg)
        if isinstance(msg, message.Error):
            self._answer.set_exception(CallError(msg.error, msg.args or (), msg.kwargs))
        elif msg.progress:
            self._on_answer(msg)
        else:
            self._answer.set_result(msg)
        return True

    async def wait_until_writable(self) -> None:
        """Returns at once, because there is no connection."""

    def _convert(self, msg: Any) -> Any:
        return decode(encode(msg, self._max_message_size))
