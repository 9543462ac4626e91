"""The queue of a stream's or a subscription's messages."""

from collections import deque
from typing import Generic, TypeVar

Item = TypeVar("Item")

LIMIT = 64 << 20
# What an item costs besides its message, so that the number of tiny messages has a bound too.
_OVERHEAD = 256


class Backlog(Generic[Item]):
    """Items that wait for the program, with the sum of their sizes in bytes."""

    def __init__(self) -> None:
        self._items: deque[tuple[Item, int]] = deque()
        self._size = 0

    def __len__(self) -> int:
        return len(self._items)

    @property
    def half_full(self) -> bool:
        return self._size >= LIMIT // 2

    @property
    def full(self) -> bool:
        return self._size >= LIMIT

    def push(self, item: Item, size: int) -> None:
        self._items.append((item, size + _OVERHEAD))
        self._size += size + _OVERHEAD

    def pop(self) -> Item:
        item, size = self._items.popleft()
        self._size -= size
        return item
