"""The queue of a stream's or a subscription's messages."""

from collections import deque
from typing import Generic, TypeVar

from ._codec import Codec
from ._messages import Message

Tag = TypeVar("Tag")

DEFAULT_LIMIT = 64 << 20
# The bytes added to the size of each queued message, so that the number of tiny messages is bounded too.
_OVERHEAD = 256
# A decoded message can take 30 times its encoded size. So queued messages stay decoded only up to this fraction of the
# queue's size limit. Further ones are kept as bytes, and decoded again when they are read.
_DECODED_FRACTION = 1 / 64


class Backlog(Generic[Tag]):
    """A queue of unread messages, each with a tag of metadata. limit bounds their total size in bytes."""

    def __init__(self, codec: Codec, limit: int) -> None:
        self._codec = codec
        self.limit = limit
        self._items: deque[tuple[Tag, Message | bytes, int]] = deque()
        self._size = 0

    def __len__(self) -> int:
        return len(self._items)

    @property
    def size(self) -> int:
        return self._size

    @property
    def half_full(self) -> bool:
        return 2 * self._size >= self.limit

    @property
    def full(self) -> bool:
        return self._size >= self.limit

    def push(self, tag: Tag, data: bytes, decoded: Message | None = None) -> None:
        size = len(data) + _OVERHEAD
        self._size += size
        small = not self._items or self._size <= self.limit * _DECODED_FRACTION
        self._items.append((tag, decoded if decoded and small else data, size))

    def pop(self) -> tuple[Tag, Message]:
        tag, item, size = self._items.popleft()
        self._size -= size
        return tag, item if isinstance(item, list) else self._codec.decode(item)

    def clear(self) -> None:
        self._items.clear()
        self._size = 0

    def describe_limit(self) -> str:
        return f"{self.limit / (1 << 20):.3g} MiB behind (max_backlog)"
