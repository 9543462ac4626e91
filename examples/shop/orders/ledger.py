"""The orders in SQLite. Each write is fenced, so an instance that has been replaced cannot change them."""

import contextlib
import sqlite3
from collections.abc import Iterator
from typing import Any

SCHEMA = """
PRAGMA journal_mode = WAL;
PRAGMA synchronous = NORMAL;
CREATE TABLE IF NOT EXISTS fence (service TEXT PRIMARY KEY, term INTEGER NOT NULL);
INSERT OR IGNORE INTO fence VALUES ('orders', 0);
CREATE TABLE IF NOT EXISTS orders (id TEXT PRIMARY KEY, item TEXT NOT NULL, state TEXT NOT NULL, cents INTEGER);
CREATE INDEX IF NOT EXISTS orders_by_state ON orders (state);
"""


class FencedError(Exception):
    """Another instance has written in a later term."""


class Ledger:
    """An order is new, then placed, then shipped. A request takes so little time that it runs in the event loop."""

    def __init__(self, path: str) -> None:
        self._database = sqlite3.connect(path)
        self._database.row_factory = sqlite3.Row
        self._database.executescript(SCHEMA)

    def add(self, term: int, order_id: str, item: str) -> None:
        with self._transaction(term):
            self._database.execute("INSERT INTO orders VALUES (?, ?, 'new', NULL)", (order_id, item))

    def place(self, term: int, order_id: str, cents: int) -> None:
        with self._transaction(term):
            self._database.execute("UPDATE orders SET state = 'placed', cents = ? WHERE id = ?", (cents, order_id))

    def ship(self, term: int) -> list[str]:
        """Marks the placed orders as shipped, and returns their ids."""
        with self._transaction(term):
            rows = self._database.execute("SELECT id FROM orders WHERE state = 'placed'").fetchall()
            self._database.execute("UPDATE orders SET state = 'shipped' WHERE state = 'placed'")
        return [row["id"] for row in rows]

    def get(self, order_id: str) -> dict[str, Any] | None:
        row = self._database.execute("SELECT * FROM orders WHERE id = ?", (order_id,)).fetchone()
        return dict(row) if row else None

    def recent(self) -> list[dict[str, Any]]:
        return [dict(row) for row in self._database.execute("SELECT * FROM orders ORDER BY rowid DESC LIMIT 5")]

    def totals(self) -> dict[str, int]:
        query = "SELECT count(*) AS orders, coalesce(sum(cents), 0) AS cents FROM orders WHERE state != 'new'"
        return dict(self._database.execute(query).fetchone())

    @contextlib.contextmanager
    def _transaction(self, term: int) -> Iterator[None]:
        with self._database:
            fence = "UPDATE fence SET term = :term WHERE service = 'orders' AND term <= :term"
            if self._database.execute(fence, {"term": term}).rowcount == 0:
                raise FencedError(f"term {term} has ended")
            yield
