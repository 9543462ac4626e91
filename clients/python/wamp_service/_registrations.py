"""Keeps the procedures of Service.register registered.

They are independent of the Service's state and of its jobs: none names a lease, and a refused one delays nothing else.
Each URI has at most one open request, because a router may give a new registration the id of the one that is ending.
"""

import asyncio
import functools
from dataclasses import dataclass

from . import _messages
from ._errors import CANCELED, NO_SUCH_REGISTRATION, UNAVAILABLE, CallError, SessionLostError
from ._messages import Message
from ._procedures import Procedure, ProcedureDeclaration
from ._session import Session
from ._tasks import log

Key = tuple[str, str]  # a URI and its match policy

_RETRY_PAUSE = 1.0
# The number of procedures that a new session requests ahead of the calls that have waited for it. Behind more of them,
# those calls would time out at a router that throttles the client.
_MAX_LEADING = 64


@dataclass(slots=True)
class _Entry:
    """The state of one procedure in one session. At most one of answer and retry is set."""

    key: Key
    procedure: Procedure
    session: Session
    registration: int | None = None  # set from REGISTERED until UNREGISTERED or a revocation
    answer: "asyncio.Future[Message] | None" = None  # the answer to the open REGISTER or UNREGISTER
    retry: asyncio.TimerHandle | None = None  # ends the pause after an error or a revocation
    refusal: CallError | None = None  # the router's latest refusal, until it accepts a request


class Registrations:
    """The procedures that come and go in one run of a Service. Its methods run on the service's event loop."""

    def __init__(self) -> None:
        # The procedures that the program has. Any thread changes the dictionary, and then has add or update called. So
        # the order in which the updates of several threads reach the loop does not matter.
        self.wanted: dict[Key, Procedure] = {}
        self._session: Session | None = None
        self._entries: dict[Key, _Entry] = {}  # the procedures that _session has requested, and not yet withdrawn
        self._changes: dict[Key, asyncio.Event] = {}  # wakes the callers of wait_until_ready
        self._closed = False

    def add(self, key: Key) -> None:
        """Is called for a procedure that the program has just added to wanted."""
        if self._closed:
            log.warning("not registering %s: the service is stopping", key[0])
        self.update(key)

    def update(self, key: Key) -> None:
        """Sends the request that is due for a URI, if any, so that it precedes the program's next one."""
        self._notify(key)
        session = self._session
        if not session or session.retired.is_set():
            return
        wanted = None if self._closed else self.wanted.get(key)
        entry = self._entries.get(key)
        if entry and (entry.answer or entry.procedure is wanted):
            return
        if entry and entry.registration is not None:
            if wanted and not entry.retry and wanted.declaration.options == entry.procedure.declaration.options:
                entry.procedure = wanted  # the registration stays, so that no call finds the procedure missing
            else:
                self._send_unregister(entry)
            return
        if entry:
            _cancel_retry(entry)
            del self._entries[key]
        if wanted:
            self._entries[key] = _Entry(key, wanted, session)
            self._send_register(self._entries[key])

    def register_leading(self, session: Session) -> None:
        """Sends the REGISTER of the first procedures in a new session, ahead of the program's calls."""
        self._forget_session()
        self._session = session
        for key in list(self.wanted)[:_MAX_LEADING]:
            self.update(key)

    async def register_others(self) -> None:
        """Sends the REGISTER of each procedure that the session has not requested yet."""
        for key in list(self.wanted):
            self.update(key)

    async def wait_for_answers(self) -> None:
        """Waits until the requests that are open now have been accepted or have failed."""
        answers = [entry.answer for entry in self._entries.values() if entry.answer]
        if answers:
            await asyncio.wait(answers)

    async def wait_until_ready(self, declaration: ProcedureDeclaration) -> None:
        """Waits until the current session has a procedure. It raises CallError if that is refused or has ended."""
        key = (declaration.uri, declaration.match)
        while True:
            if self._closed:
                raise CallError(CANCELED, ["the service has stopped"])
            procedure = self.wanted.get(key)
            if not procedure or procedure.declaration is not declaration:
                raise CallError(CANCELED, [f"{declaration.uri} was unregistered"])
            entry = self._entries.get(key)
            if entry and entry.procedure is procedure and not entry.session.retired.is_set():
                if entry.registration is not None:
                    return
                if entry.refusal:
                    raise CallError(entry.refusal.error, entry.refusal.args, entry.refusal.kwargs)
            await self._changes.setdefault(key, asyncio.Event()).wait()

    async def unregister_all(self) -> None:
        """Unregisters all procedures for the rest of the run, and waits for the router's answers."""
        self._closed = True
        for key in [*self._entries, *self._changes]:
            self.update(key)
        # An open REGISTER is followed by an UNREGISTER, so one wait is not enough.
        while any(entry.answer for entry in self._entries.values()):
            await self.wait_for_answers()

    def close(self) -> None:
        """Ends all waits and retries, at the end of the run."""
        self._closed = True
        self._forget_session()
        for key in list(self._changes):
            self._notify(key)

    def _forget_session(self) -> None:
        for entry in self._entries.values():
            _cancel_retry(entry)
        self._entries = {}
        self._session = None

    def _notify(self, key: Key) -> None:
        change = self._changes.pop(key, None)
        if change:
            change.set()

    def _send_register(self, entry: _Entry) -> None:
        fields = (entry.procedure.declaration.options, entry.procedure.uri)
        entry.answer = entry.session.request(
            _messages.REGISTER, fields, on_answer=functools.partial(self._attach, entry)
        ).answer
        entry.answer.add_done_callback(functools.partial(self._on_register_done, entry))

    def _send_unregister(self, entry: _Entry) -> None:
        _cancel_retry(entry)
        # The handler stays attached, because the router delivers calls until it answers.
        fields = [entry.registration]
        entry.answer = entry.session.request(_messages.UNREGISTER, fields, on_answer=lambda *_: _detach(entry)).answer
        entry.answer.add_done_callback(functools.partial(self._on_unregister_done, entry))

    def _attach(self, entry: _Entry, registered: Message, _: bytes) -> None:
        registration: int = registered[2]
        entry.registration = registration
        entry.refusal = None
        entry.session.callees[registration] = lambda msg, _: entry.procedure.begin(entry.session, msg)
        entry.session.on_revoked[registration] = functools.partial(self._on_revoked, entry)

    def _on_register_done(self, entry: _Entry, answer: "asyncio.Future[Message]") -> None:
        entry.answer = None
        error = answer.exception()
        if not self._is_current(entry):
            return
        _note_refusal(entry, "register", error)
        if entry.registration is None:
            self._retry_later(entry)
        self.update(entry.key)

    def _on_unregister_done(self, entry: _Entry, answer: "asyncio.Future[Message]") -> None:
        entry.answer = None
        error = answer.exception()
        if not self._is_current(entry):
            return
        if isinstance(error, CallError) and error.error == NO_SUCH_REGISTRATION:
            _detach(entry)
        if entry.registration is None:
            self.update(entry.key)
        else:
            _note_refusal(entry, "unregister", error)
            self._retry_later(entry)

    def _on_revoked(self, entry: _Entry) -> None:
        entry.registration = None
        if self._is_current(entry) and not entry.answer:
            log.warning("the router has removed the registration of %s", entry.procedure.uri)
            self._retry_later(entry)

    def _is_current(self, entry: _Entry) -> bool:
        return entry.session is self._session and not entry.session.retired.is_set()

    def _retry_later(self, entry: _Entry) -> None:
        _cancel_retry(entry)
        entry.retry = asyncio.get_running_loop().call_later(_RETRY_PAUSE, self._retry, entry)

    def _retry(self, entry: _Entry) -> None:
        entry.retry = None
        if self._is_current(entry) and not self._closed and entry.procedure is self.wanted.get(entry.key):
            self._send_register(entry)
        else:
            self.update(entry.key)


def _note_refusal(entry: _Entry, verb: str, error: BaseException | None) -> None:
    """Records the error of a request unless it is temporary, and logs it unless it is a repeat."""
    if not isinstance(error, CallError) or isinstance(error, SessionLostError) or error.error == UNAVAILABLE:
        return
    if not entry.refusal or entry.refusal.error != error.error:
        log.warning("cannot %s %s, and will try again: %s", verb, entry.procedure.uri, error)
    entry.refusal = error


def _cancel_retry(entry: _Entry) -> None:
    if entry.retry:
        entry.retry.cancel()
        entry.retry = None


def _detach(entry: _Entry) -> None:
    if entry.registration is not None:
        entry.session.callees.pop(entry.registration, None)
        entry.session.on_revoked.pop(entry.registration, None)
        entry.registration = None
