"""Publishes events, and repeats those that no router has published."""

import asyncio
import time
from collections.abc import Mapping, Sequence
from typing import Any

from . import _json, _traces
from ._calls import DEFAULT_TIMEOUT
from ._connection import Connection
from ._errors import NOT_CONNECTED, CallError, PayloadError, SessionLostError
from ._json import Message
from ._session import Session
from ._tasks import wait_any
from ._uris import check_uri


class Publication:
    """One event with its latest attempt."""

    def __init__(self, topic: str, args: Sequence[Any], kwargs: Mapping[str, Any]) -> None:
        check_uri(topic)
        try:
            self._payload = _json.payload(args, kwargs)
        except PayloadError as error:
            raise error.for_caller() from None
        self.topic = topic
        self.options: dict[str, Any] = {"acknowledge": True}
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
        with _traces.sending(publication.topic, "PRODUCER") as trace:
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
            raise CallError(NOT_CONNECTED, [self._connection.failure], not_executed=True)
