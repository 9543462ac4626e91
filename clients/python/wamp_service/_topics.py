"""Subscribes to topics, and queues their events.

A session has one subscription for each topic or pattern, so a Topic passes its events on to several inboxes. An inbox
is the queue of one handler or job. If an inbox that resumes is full, and is the only one or has the option resume, the
Topic unsubscribes. When there is room, it subscribes again at its position, and the router sends the missed events from
the history. Any other full inbox drops events. The events that were left to the history are lost if a stop comes first,
or if the history is too short.
"""

import asyncio
import logging
import time
from collections.abc import Callable
from dataclasses import dataclass

from . import _messages
from ._backlog import Backlog
from ._codec import Codec
from ._errors import CallError
from ._messages import Message
from ._refusals import RefusalLog
from ._session import Session
from ._tasks import discard_error, log

_GAP = [_messages.EVENT, 0, 0, {"_notice": "gap"}]
# For how many seconds after a pause a gap is attributed to the slow handler. Later gaps have other causes.
_SLOWNESS_WINDOW = 60.0


class Inbox:
    """The queue of one handler or job, with events and with notices of gaps and history positions.

    Each is tagged with its history position, or None without resume.
    """

    def __init__(self, codec: Codec, uri: str, limit: int, resumes: bool, retained: bool, reports_drops: bool) -> None:
        self.uri = uri
        self.resumes = resumes
        self.resumes_by_default = False  # true if the program has not set resume
        self.has_saved_position = False  # true if the program has passed a position, as its next process will
        self.retained = retained
        self.queue: Backlog[str | None] = Backlog(codec, limit)
        self.topic: Topic | None = None  # set while the inbox gets events
        # The number of events dropped since the queue filled up. While it is not 0, all events are dropped, so that
        # they form a single gap.
        self.dropped = 0
        self.refusal: str | None = None  # the error URI last passed to on_refused; reset by an accepted SUBSCRIBE
        # Called with the URI when events begin to be dropped, unless the program gets a gap notice for them.
        self.on_unreported_drop: Callable[[str], None] = lambda _: None
        self._reports_drops = reports_drops
        self._codec = codec

    def on_arrival(self) -> None:
        raise NotImplementedError

    def on_refused(self, error: CallError) -> None:
        """Is called when the router refuses the subscription."""

    def put_event(self, position: str | None, data: bytes, decoded: Message | None) -> None:
        if not self.dropped and not self.queue.full:
            self._push(position, data, decoded)
            return
        if not self.dropped:
            log.warning("dropping events of %s: its handler is %s", self.uri, self.queue.describe_limit())
            if self._reports_drops:
                self.put_gap(position)
            else:
                self.on_unreported_drop(self.uri)
        self.dropped += 1

    def put_gap(self, position: str | None) -> None:
        if self.resumes and not self.dropped:
            self._push(position, self._codec.dumps(_GAP), None)

    def put_position(self, position: str | None, data: bytes) -> None:
        """Is called for a notice that advances the history position without an event."""

    def note_loss(self) -> None:
        """Is called for a gap notice in which the router has proven that events are missing."""

    def lose_skipped(self) -> None:
        """Records the loss of the events that were left to the history, unless a gap notice reports it."""
        if not self._reports_drops:
            log.error("events of %s are lost because their handler is too slow", self.uri)
            self.on_unreported_drop(self.uri)

    def abandon_skipped(self, position: str | None) -> None:
        """Reports that a stop leaves events in the history."""
        if self.has_saved_position:
            return
        self.lose_skipped()
        if self._reports_drops:
            self.put_gap(position)

    def take(self) -> tuple[str | None, Message]:
        item = self.queue.pop()
        if not self.queue.half_full:
            if self.dropped:
                log.warning("dropped %d events of %s", self.dropped, self.uri)
                self.dropped = 0
            if self.topic:
                self.topic.continue_if_room()
        return item

    def _push(self, position: str | None, data: bytes, decoded: Message | None) -> None:
        self.queue.push(position if self.resumes else None, data, decoded)
        self.on_arrival()


@dataclass(frozen=True)
class _Subscribe:
    """A SUBSCRIBE that was sent."""

    session: Session
    epoch: int  # the value of Topic._epoch when it was sent
    position: str | None  # its option _position
    answer: "asyncio.Future[Message]"


class Topic:
    """A topic or pattern, with its subscription in the current session.

    It calls on_change when a SUBSCRIBE or UNSUBSCRIBE is due. subscriber identifies a client across its sessions, so
    that routers omit its own events from a replay.
    """

    def __init__(self, uri: str, match: str, on_change: Callable[[], None], subscriber: str | None = None) -> None:
        self.uri = uri
        self.inboxes: list[Inbox] = []
        # The history position of the last queued event. It is empty until a router has sent a position, and None if no
        # handler resumes.
        self.position: str | None = None
        self._subscriber = subscriber
        self._closed = False  # true once a stopping service has begun to unsubscribe
        self._match = match
        self._on_change = on_change
        # True while unsubscribed because a handler's queue was full. The history keeps the missed events.
        self._paused = False
        self._skipped = False  # true from a pause until a router has accepted the next SUBSCRIBE
        self._slow_until = 0.0  # until this monotonic time, a gap is attributed to the pause before this subscription
        self._was_subscribed = False  # a router has accepted a SUBSCRIBE since the first handler was added
        # Incremented to invalidate the current subscription, whose events are then ignored until it is unsubscribed.
        self._epoch = 0
        self._session: Session | None = None  # the session in which _subscription is valid
        self._subscription = 0
        self._subscribed_epoch = 0  # the value of _epoch when _subscription was requested
        self._request: _Subscribe | None = None  # the latest SUBSCRIBE, until open has seen its answer
        self._lack_retained: list[Inbox] = []  # the inboxes whose retained events are yet to be requested
        self._get_retained: list[Inbox] = []  # the inboxes for which the last SUBSCRIBE requested retained events
        self._last_session: Session | None = None  # like _session, but it outlasts an UNSUBSCRIBE
        self._unreadable = RefusalLog(logging.ERROR)

    def __str__(self) -> str:
        return f"subscribe to {self.uri}"

    def add(self, inbox: Inbox, position: str | None) -> None:
        """Adds an inbox, or applies the new options of one that the topic has."""
        if self.position is None:
            self.position = position
        if inbox.topic is not self:
            inbox.topic = self
            self.inboxes.append(inbox)
        # An inbox with a saved position has seen the retained events that precede it.
        if inbox.retained and not position and inbox not in self._lack_retained:
            self._lack_retained.append(inbox)
        self.continue_if_room()
        self._on_change()

    def remove(self, inbox: Inbox) -> None:
        inbox.topic = None
        for inboxes in self.inboxes, self._lack_retained, self._get_retained:
            if inbox in inboxes:
                inboxes.remove(inbox)
        if not self.inboxes:
            self.position = None
            self._skipped = False
            self._was_subscribed = False
            self._epoch += 1
        self.continue_if_room()
        self._on_change()

    def report_refusal(self, error: CallError) -> None:
        for inbox in self.inboxes:
            if inbox.refusal != error.error:
                inbox.refusal = error.error
                inbox.on_refused(error)

    def continue_if_room(self) -> None:
        if self._paused and not any(inbox.queue.half_full and self._may_pause_for(inbox) for inbox in self.inboxes):
            self._paused = False
            self._on_change()

    def is_open(self, session: Session) -> bool:
        """Reports whether the subscription in session is up to date, so that no SUBSCRIBE or UNSUBSCRIBE is due."""
        return not self._request_in(session) and self._is_up_to_date(session)

    def subscribe_now(self, session: Session) -> None:
        """Sends a due SUBSCRIBE, so that it precedes the program's next request. open awaits the answer."""
        if not self.inboxes or self._paused or self._is_up_to_date(session):
            return
        request = self._request_in(session)
        position = self._position_to_send()
        if request and not request.answer.done():
            # If the topic was left since that request, the answer to a second SUBSCRIBE marks where the events for the
            # new handlers begin. But a router reads only the first one's history position. So for another position,
            # open has to unsubscribe first, which needs the id from the answer.
            if request.epoch == self._epoch or position or position != request.position:
                return
        elif self._is_outdated(session):
            if not session.autobahn_is_subscribing(self.uri):
                self._send_unsubscribe(session)
            elif position or self._insists_on_resume():
                return
        self._send_subscribe(session)

    def unsubscribe_now(self, session: Session) -> None:
        """Ends the subscription if no handler is left and no SUBSCRIBE is open."""
        request = self._request_in(session)
        if self.inboxes or (request and not request.answer.done()) or not self._is_outdated(session):
            return
        if not session.autobahn_is_subscribing(self.uri):
            self._send_unsubscribe(session)

    async def open(self, session: Session) -> None:
        while not self.is_open(session):
            request = self._request_in(session)
            if request:
                await self._wait_for_answer(request)
            elif not self._is_outdated(session):
                self._send_subscribe(session)
            elif session.autobahn_is_subscribing(self.uri):
                await session.wait_for_autobahn_subscribe(self.uri)
            else:
                await self._unsubscribe(session)

    async def close(self, session: Session | None) -> None:
        """Unsubscribes for good. The inboxes still get the events that precede the router's answer."""
        self._closed = True
        self._abandon_skipped()
        if not session:
            return
        request = self._request_in(session)
        if request:
            await asyncio.wait([request.answer])
        if self._is_subscribed(session):
            await self._unsubscribe(session)

    def _abandon_skipped(self) -> None:
        if self._closed and self._skipped:
            self._skipped = False
            for inbox in self.inboxes:
                inbox.abandon_skipped(self.position)

    def _insists_on_resume(self) -> bool:
        return any(inbox.resumes and not inbox.resumes_by_default for inbox in self.inboxes)

    def _position_to_send(self) -> str | None:
        """Returns the option _position for a SUBSCRIBE, or None if no handler resumes."""
        return self.position if any(inbox.resumes for inbox in self.inboxes) else None

    def _request_in(self, session: Session) -> _Subscribe | None:
        return self._request if self._request and self._request.session is session else None

    async def _wait_for_answer(self, request: _Subscribe) -> None:
        try:
            await request.answer
        finally:
            if self._request is request:
                self._request = None

    def _is_up_to_date(self, session: Session) -> bool:
        if self._closed:
            return True
        if self._is_subscribed(session):
            return self._subscribed_epoch == self._epoch and not self._lack_retained
        return not self.inboxes or self._paused

    def _is_outdated(self, session: Session) -> bool:
        """Reports whether session has a subscription whose events are ignored, and which has to end."""
        return self._is_subscribed(session) and self._subscribed_epoch != self._epoch

    def _is_subscribed(self, session: Session) -> bool:
        return self._session is session and self._subscription in session.subscribers

    def _send_subscribe(self, session: Session) -> None:
        epoch = self._epoch
        # If true, this SUBSCRIBE only fetches the retained events.
        again = self._is_subscribed(session) and not self._is_outdated(session)
        position = self._position_to_send()
        if position is None and self.position and not again:
            self.position = ""  # a later router would replay what this subscription delivers
        asking = [inbox for inbox in (self._lack_retained if again else self.inboxes) if inbox.retained]
        if position and not again:
            # The router omits the retained events that precede the position. A second SUBSCRIBE fetches them all.
            asking = [inbox for inbox in asking if inbox not in self._lack_retained]

        def on_subscribed(subscribed: Message, _: bytes) -> None:
            if session.retired.is_set() or epoch < self._subscribed_epoch:
                return  # a later SUBSCRIBE, in this session or the next, may already have its answer
            if session.autobahn_is_unsubscribing(subscribed[2]):
                return  # the router is about to end this subscription, so open sends another SUBSCRIBE
            missed = not self._is_subscribed(session) and self._was_subscribed
            self._session = session
            self._last_session = session
            self._subscription = subscribed[2]
            self._subscribed_epoch = epoch
            session.subscribers[self._subscription] = self._receive
            if epoch != self._epoch:
                return
            self._was_subscribed = True
            if not again:
                self._slow_until = time.monotonic() + _SLOWNESS_WINDOW if self._skipped else 0.0
                self._skipped = False
            for inbox in self.inboxes:
                inbox.refusal = None
            self._get_retained = [inbox for inbox in asking if inbox.topic]
            self._lack_retained = [inbox for inbox in self._lack_retained if inbox not in asking]
            # Without a history position, events missed since the previous subscription cannot be fetched, so report a
            # gap.
            if missed and self.position == "":
                for inbox in self.inboxes:
                    if time.monotonic() < self._slow_until:
                        inbox.lose_skipped()
                    inbox.put_gap("")

        options: dict[str, object] = {} if self._match == "exact" else {"match": self._match}
        if position is not None:
            options["_position"] = position
            if self._subscriber:
                options["_subscriber"] = self._subscriber
        if asking:
            options["get_retained"] = True
            if position and session is not self._last_session and not self._insists_on_resume():
                options["_all_retained"] = True  # by default, a handler gets the retained events in each session
        answer = session.request(_messages.SUBSCRIBE, (options, self.uri), on_answer=on_subscribed).answer
        answer.add_done_callback(discard_error)  # open awaits only the latest request, and not during a stop
        self._request = _Subscribe(session, epoch, position, answer)

    async def _unsubscribe(self, session: Session) -> None:
        answer = self._send_unsubscribe(session)
        if answer:
            await asyncio.wait([answer])

    def _send_unsubscribe(self, session: Session) -> "asyncio.Future[Message] | None":
        """Ends the subscription, and returns the future of the router's answer. A SUBSCRIBE may follow at once.

        If Autobahn shares the subscription, it sends nothing and returns None.
        """
        subscription = self._subscription
        self._session = None

        def detach(*_: object) -> None:
            # The router may have given the same id to the next subscription, of this Topic or of its replacement.
            reused = self._session is session and self._subscription == subscription
            if not reused and session.subscribers.get(subscription) == self._receive:
                del session.subscribers[subscription]

        if session.autobahn_subscribes(subscription):
            detach()
            return None
        answer = session.request(_messages.UNSUBSCRIBE, [subscription]).answer
        answer.add_done_callback(detach)
        answer.add_done_callback(discard_error)  # the subscription or its session has ended already
        return answer

    def _receive(self, msg: Message, data: bytes) -> None:
        details = msg[3]
        if self._subscribed_epoch != self._epoch:
            # If a second SUBSCRIBE continues this subscription, the router sends no second start notice.
            if self.position == "" and self._session is not None:
                self.position = details.get("_position", "")
            return
        if "_position" in details and self.position is not None:
            if self._must_pause():
                self._paused = True
                self._skipped = True
                self._epoch += 1
                self._abandon_skipped()
                self._on_change()
                return
            self.position = details["_position"]
        if _messages.is_encrypted(msg, 4):
            self._unreadable.write(f"dropped an event of {self.uri}: {_messages.ENCRYPTED}")
            return
        notice = details.get("_notice")
        decoded: Message | None = msg
        for inbox in self._get_retained if details.get("retained") else self.inboxes:
            if notice is None:
                inbox.put_event(self.position, data, decoded)
                decoded = None  # further handlers decode their own copy of the arguments
            elif notice == "gap":
                if details.get("_lost"):
                    inbox.note_loss()
                    if time.monotonic() < self._slow_until:
                        inbox.lose_skipped()
                inbox.put_gap(self.position)
            else:
                inbox.put_position(self.position, data)

    def _may_pause_for(self, inbox: Inbox) -> bool:
        """Reports whether the topic unsubscribes while inbox is full.

        A pause holds up the topic's other handlers too, and can lose their events. Only the option resume asks
        for that.
        """
        return inbox.resumes and (len(self.inboxes) == 1 or not inbox.resumes_by_default)

    def _must_pause(self) -> bool:
        if not self.position or not any(inbox.queue.full and self._may_pause_for(inbox) for inbox in self.inboxes):
            return False
        return self._session is not None and not self._session.autobahn_subscribes(self._subscription)
