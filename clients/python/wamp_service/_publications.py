"""Publishes events, and repeats those that no router has published."""

import asyncio
import dataclasses
import time
from collections.abc import Mapping, Sequence
from typing import Any

from . import _json, _traces
from ._calls import DEFAULT_TIMEOUT
from ._connection import Connection
from ._errors import PayloadError, SessionLostError
from ._json import Message
from ._session import Session
from ._tasks import log, wait_any
from ._uris import check_uri


@dataclasses.dataclass(frozen=True, kw_only=True)
class PublishOptions:
    """WAMP's options for an event. Pass it to publish beside the arguments, as in `options=PublishOptions(...)`."""

    retain: bool | None = None
    """Routers keep the event for later subscribers that ask for retained events."""
    exclude_me: bool | None = None
    """With False, the publishing Service gets the event too."""
    eligible: Sequence[int] | None = None
    """Only these sessions get the event."""
    eligible_authid: Sequence[str] | None = None
    eligible_authrole: Sequence[str] | None = None
    exclude: Sequence[int] | None = None
    """These sessions do not get the event."""
    exclude_authid: Sequence[str] | None = None
    exclude_authrole: Sequence[str] | None = None

    def __post_init__(self) -> None:
        for name, value in _given(self).items():
            if name in ("retain", "exclude_me"):
                if not isinstance(value, bool):
                    raise TypeError(f"{name}: {value!r} is not True or False")
                continue
            kind = int if name in ("eligible", "exclude") else str
            if not isinstance(value, list | tuple) or not all(isinstance(item, kind) for item in value):
                raise TypeError(f"{name}: {value!r} is not a list of {kind.__name__}")
            object.__setattr__(self, name, list(value))


_OPTIONS = frozenset(field.name for field in dataclasses.fields(PublishOptions))
_warned: set[str] = set()  # the keywords with the name of an option that this process has published


def _given(options: PublishOptions) -> dict[str, Any]:
    return {name: value for name, value in vars(options).items() if value is not None}


def _take_options(
    topic: str, args: Sequence[Any], kwargs: Mapping[str, Any]
) -> tuple[Sequence[Any], Mapping[str, Any], dict[str, Any]]:
    """Returns the arguments and the options. Options are known by their type, so that no keyword is reserved."""
    for name in (kwargs.keys() & _OPTIONS) - _warned:
        if not isinstance(kwargs[name], PublishOptions):
            _warned.add(name)
            log.warning("%s is sent as data of %s; for the option, pass PublishOptions(%s=...)", name, topic, name)
    found = [value for value in (*args, *kwargs.values()) if isinstance(value, PublishOptions)]
    if not found:
        return args, kwargs, {}
    if len(found) > 1:
        raise TypeError("publish takes only one PublishOptions")
    options = found[0]
    args = [value for value in args if value is not options]
    return args, {name: value for name, value in kwargs.items() if value is not options}, _given(options)


class Publication:
    """One event with its latest attempt."""

    def __init__(self, topic: str, args: Sequence[Any], kwargs: Mapping[str, Any]) -> None:
        check_uri(topic)
        args, kwargs, options = _take_options(topic, args, kwargs)
        try:
            self._payload = _json.payload(args, kwargs)
        except PayloadError as error:
            raise error.for_caller() from None
        self.topic = topic
        self.options: dict[str, Any] = {"acknowledge": True, **options}
        self.session: Session | None = None
        self.answer: asyncio.Future[Message] | None = None

    @property
    def unsent(self) -> bool:
        """Whether it is certain that the event has reached no subscriber and no history."""
        if not self.answer:
            return True
        error = self.answer.exception() if self.answer.done() and not self.answer.cancelled() else None
        return isinstance(error, SessionLostError) and error.not_executed

    def send(self, session: Session) -> None:
        if self.unsent and session is not self.session:
            self.session = session
            self.answer = session.request(_json.PUBLISH, _json.fields(self.options, self.topic) + self._payload).answer


class Publisher:
    """Keeps the order of publications across sessions."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self._open: dict[Publication, None] = {}  # in the order of their beginning
        self._session: Session | None = None  # of the latest attempt

    async def publish(self, publication: Publication) -> None:
        with _traces.sending(publication.topic, "PRODUCER", self._connection.address) as trace:
            publication.options.update(trace)
            self._open[publication] = None
            try:
                await self._repeat(publication)
            finally:
                del self._open[publication]

    async def _repeat(self, publication: Publication) -> None:
        """Repeats end DEFAULT_TIMEOUT after the first failure."""
        deadline = None
        while True:
            if publication.unsent:
                await self._send(publication, deadline or time.monotonic() + DEFAULT_TIMEOUT)
            assert publication.answer
            try:
                await publication.answer
                return
            except SessionLostError as error:
                if not error.not_executed:
                    raise
            deadline = deadline or time.monotonic() + DEFAULT_TIMEOUT

    async def _send(self, publication: Publication, deadline: float) -> None:
        if publication.session:  # it may still be closing
            await wait_any(publication.session.ended, timeout=deadline - time.monotonic())
        session = await self._connection.wait(deadline - time.monotonic())
        if session and time.monotonic() < deadline:
            # The first one to find a new session sends all that wait, whichever task wakes first.
            for waiting in [publication] if session is self._session else self._open:
                waiting.send(session)
            self._session = session
        elif publication.unsent:
            raise self._connection.not_connected()
