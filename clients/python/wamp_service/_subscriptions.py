"""The subscriptions of one run of a Service."""

from collections.abc import Callable, Iterable
from itertools import islice

from ._events import EventHandler, SubscriptionDeclaration
from ._session import Session
from ._tasks import log
from ._topics import Topic

# The number of topics whose requests are sent ahead of the program's calls. Behind more of them, calls would time out
# at a router that throttles the client. Run._serve sends the requests of the other topics.
_MAX_LEADING = 64


class Subscriptions:
    """Handlers, and the topics that they share. Its methods run on the service's event loop."""

    def __init__(self, on_change: Callable[[], None]) -> None:
        self._on_change = on_change
        self._topics: dict[tuple[str, str], Topic] = {}  # by URI and match
        # The topics that may need a SUBSCRIBE or UNSUBSCRIBE. All others are up to date in _checked_session.
        self._dirty_topics: dict[tuple[str, str], Topic] = {}
        self._checked_session: Session | None = None
        self._handlers: dict[SubscriptionDeclaration, EventHandler] = {}
        self._added: dict[Topic, None] = {}  # the topics of the handlers that were added since the last subscribe_added
        self._left: set[Topic] = set()  # the topics that have lost a handler, and may need an UNSUBSCRIBE
        self._closed = False

    @property
    def busy(self) -> bool:
        """Whether a handler has events to process."""
        return any(handler.delivering for handler in self._handlers.values())

    @property
    def topic_count(self) -> int:
        return len(self._topics)

    def add(self, handler: EventHandler) -> None:
        declaration = handler.declaration
        if declaration.ended:
            return
        if self._closed:
            log.warning("not subscribing to %s: the service is stopping", declaration.uri)
            return
        key = (declaration.uri, declaration.match)
        if key not in self._topics:
            self._topics[key] = Topic(*key, lambda: self._note_change(key))
        self._handlers[declaration] = handler
        self._topics[key].add(handler, declaration.position)
        self._added[self._topics[key]] = None

    def subscribe_added(self, session: Session | None) -> None:
        """Sends the SUBSCRIBE of topics that have a new handler. Without a session, subscribe_all does so later."""
        if session and self._added:
            self._unsubscribe_left(session)
            _subscribe_leading(self._added, session)
        self._added.clear()

    def subscribe_all(self, session: Session) -> None:
        """Begins to subscribe to all topics in a new session."""
        self._added.clear()
        _subscribe_leading(self._topics.values(), session)

    def remove(self, declaration: SubscriptionDeclaration) -> None:
        handler = self._handlers.pop(declaration, None)
        if handler and handler.topic:
            handler.queue.clear()
            self._left.add(handler.topic)
            if len(handler.topic.inboxes) == 1:
                self._added.pop(handler.topic, None)
            handler.topic.remove(handler)

    def missing(self, session: Session) -> list[Topic]:
        """Returns the topics that need a SUBSCRIBE or UNSUBSCRIBE in session, and removes those that have ended.

        It visits only the topics that have changed, unless the session is new or the router has revoked something.
        """
        if session is not self._checked_session or session.revoked.is_set():
            self._checked_session = session
            self._dirty_topics = dict(self._topics)
        missing = {}
        for key, topic in self._dirty_topics.items():
            if not topic.is_open(session):
                missing[key] = topic
                continue
            self._added.pop(topic, None)
            if not topic.inboxes:
                del self._topics[key]
                self._left.discard(topic)
        self._dirty_topics = missing
        return list(missing.values())

    def close(self) -> None:
        """Drops the events whose handlers have not begun, and saves the history positions for the next start."""
        self._closed = True
        by_topic: dict[Topic, list[EventHandler]] = {}
        for handler in self._handlers.values():
            if handler.topic and handler.resumes:
                by_topic.setdefault(handler.topic, []).append(handler)
        for topic, handlers in by_topic.items():
            slowest = max(handlers, key=lambda handler: len(handler.queue))
            position = slowest.declaration.position if slowest.queue else topic.position
            for handler in handlers:
                handler.declaration.position = position
        for declaration, handler in list(self._handlers.items()):
            if handler.queue:
                count = len(handler.queue) + handler.dropped
                log.warning("dropped %d events of %s: the service is stopping", count, handler.uri)
            if handler.topic:
                handler.topic.reports_next_drop = True
            self.remove(declaration)

    def _unsubscribe_left(self, session: Session) -> None:
        """Sends due UNSUBSCRIBEs, so that topics that replace others stay within the router's limit."""
        sent = 0
        while self._left and sent < _MAX_LEADING:
            if self._left.pop().unsubscribe_now(session):
                sent += 1

    def _note_change(self, key: tuple[str, str]) -> None:
        if key in self._topics:
            self._dirty_topics[key] = self._topics[key]
        self._on_change()


def _subscribe_leading(topics: Iterable[Topic], session: Session) -> None:
    for topic in islice(topics, _MAX_LEADING):
        topic.subscribe_now(session)
