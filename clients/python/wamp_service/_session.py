"""Autobahn's session, extended by what the package's promises need."""

import asyncio
import contextlib
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from autobahn.asyncio.wamp import ApplicationSession
from autobahn.exception import Disconnected
from autobahn.wamp import message
from autobahn.wamp.types import ComponentConfig

from ._errors import CallError, PayloadError, SessionLostError
from ._settings import Settings
from ._transport import Protocol, encode

REFUSALS = ("wamp.error.no_such_procedure", "wamp.error.no_available_callee", "wamp.error.unavailable")
DRAINED = "wamp.close.drained"

_ANSWERS = (
    message.Result,
    message.Error,
    message.Published,
    message.Registered,
    message.Unregistered,
    message.Subscribed,
)

# A Receiver gets an INVOCATION or EVENT with all its details.
Receiver = Callable[[Any, dict[str, Any]], None]


@dataclass
class _Request:
    answer: "asyncio.Future[Any]"
    # Called with each answer but an error, before the next message is dispatched.
    on_answer: Callable[[Any], None] | None
    is_call: bool


class Session(ApplicationSession):
    """One session with one router.

    The package exchanges Autobahn's message objects instead of using call, register and subscribe. Those hide the
    details _term and _position, and reserve names of keyword arguments. They remain usable beside the package.
    """

    def __init__(self, settings: Settings) -> None:
        super().__init__(ComponentConfig(settings.realm))
        self._settings = settings
        self._authenticator = settings.login.authenticator()
        self._requests: dict[int, _Request] = {}
        self.protocol: Protocol  # set when connected is
        self.connected = asyncio.Event()
        self.joined = asyncio.Event()
        self.ended = asyncio.Event()
        self.cause = ""  # why the session has ended
        self.drained = False  # the router has executed none of the calls that were open at the end
        self.abilities: dict[str, Any] = {}  # the details of WELCOME that begin with x_
        self.callees: dict[int, Receiver] = {}  # by registration
        self.subscribers: dict[int, Receiver] = {}  # by subscription
        self.interrupts: dict[int, Callable[[], object]] = {}  # by open invocation
        self.revoked = asyncio.Event()  # the router has removed an entry of callees or subscribers

    def onConnect(self) -> None:
        self.protocol = self.transport
        self.connected.set()
        extra = {"instance": self._settings.instance, "repeats_calls": True}
        if self._authenticator:
            extra.update(self._authenticator.authextra)
        login = self._settings.login
        method = self._authenticator.name if self._authenticator else login.method
        with contextlib.suppress(Disconnected):
            self.join(self._settings.realm, authmethods=[method], authid=login.authid, authextra=extra)

    def onChallenge(self, challenge: Any) -> Any:
        return self._authenticator.on_challenge(self, challenge)

    def onWelcome(self, welcome: Any) -> Any:
        self.abilities = welcome.custom or {}
        return self._authenticator.on_welcome(self, welcome.authextra) if self._authenticator else None

    def onJoin(self, details: Any) -> None:
        self.joined.set()

    def onLeave(self, details: Any) -> None:
        self.drained = details.reason == DRAINED
        if details.reason == details.REASON_TRANSPORT_LOST:
            self.end("the connection was lost")
        else:
            self.end(_cause(details))

    def onDisconnect(self) -> None:
        self.end("the connection was closed")
        super().onDisconnect()

    def end(self, cause: str) -> None:
        """Marks the session as ended, and fails the open requests."""
        if self.ended.is_set():
            return
        self.cause = cause
        self.ended.set()
        for request in self._requests.values():
            if not request.answer.done():
                # A router that has drained states nothing about publications.
                request.answer.set_exception(SessionLostError(cause, not_executed=self.drained and request.is_call))
        self._requests.clear()

    def send(self, msg: Any) -> bool:
        """Sends a message, and reports false if the session has ended. It raises PayloadError."""
        if self.ended.is_set() or not self.protocol.isOpen():
            return False
        try:
            self.protocol.sendMessage(encode(msg, self._settings.max_message_size))
        except Disconnected:
            return False
        return True

    async def wait_until_writable(self) -> None:
        await self.protocol.writable.wait()

    def request(self, build: Callable[[int], Any], on_answer: Callable[[Any], None] | None = None) -> Any:
        """Sends the message that build returns for a request id, and returns a future for the final answer."""
        msg = build(self._request_id_gen.next())
        try:
            sent = self.send(msg)
        except PayloadError as error:
            raise error.for_caller() from None
        answer = asyncio.get_running_loop().create_future()
        if sent:
            self._requests[msg.request] = _Request(answer, on_answer, isinstance(msg, message.Call))
        else:
            answer.set_exception(SessionLostError(self.cause or "the connection is closing", not_executed=True))
        return answer

    def onMessage(self, msg: Any) -> None:
        if isinstance(msg, _ANSWERS) and msg.request in self._requests:
            self._answer(msg)
        elif isinstance(msg, message.Invocation) and msg.registration in self.callees:
            self.callees[msg.registration](msg, self.protocol.details)
        elif isinstance(msg, message.Interrupt) and msg.request in self.interrupts:
            self.interrupts[msg.request]()
        elif isinstance(msg, message.Event) and msg.subscription in self.subscribers:
            self.subscribers[msg.subscription](msg, self.protocol.details)
            if msg.subscription in self._subscriptions:  # the user has subscribed through Autobahn too
                super().onMessage(msg)
        elif isinstance(msg, message.Unregistered) and msg.registration in self.callees:
            del self.callees[msg.registration]
            self.revoked.set()
        elif isinstance(msg, message.Unsubscribed) and msg.subscription in self.subscribers:
            del self.subscribers[msg.subscription]
            self.revoked.set()
        elif isinstance(msg, message.Goodbye) and self.session_id is None:
            self.end(msg.reason)  # it has arrived together with WELCOME, which Autobahn handles later
        elif isinstance(msg, message.Abort):
            self.end(_cause(msg))  # Autobahn expects ABORT only before WELCOME
        elif not self.ended.is_set():
            with contextlib.suppress(Disconnected):
                super().onMessage(msg)

    def _answer(self, msg: Any) -> None:
        request = self._requests[msg.request]
        failed = isinstance(msg, message.Error)
        if request.on_answer and not failed:
            request.on_answer(msg)
        if isinstance(msg, message.Result) and msg.progress:
            return
        del self._requests[msg.request]
        if request.answer.done():  # canceled
            return
        if failed:
            request.answer.set_exception(CallError(msg.error, msg.args or (), msg.kwargs, self._is_refusal(msg)))
        else:
            request.answer.set_result(msg)

    def _is_refusal(self, error: Any) -> bool:
        marked = (error.kwargs or {}).get("refused_by_router") is True
        return marked and error.error in REFUSALS and self.abilities.get("x_marks_refusals") is True


def _cause(end: Any) -> str:
    """Returns the reason and the text of a GOODBYE or ABORT."""
    return f"{end.reason}: {end.message}" if end.message else str(end.reason)
