"""The orders in SQLite. Each write is fenced, so an instance that has been replaced cannot change them."""

import contextlib
import sqlite3
from collections.abc import Iterator
from dataclasses import dataclass

SCHEMA = """
PRAGMA journal_mode = WAL;
PRAGMA synchronous = NORMAL;
CREATE TABLE IF NOT EXISTS fence (service TEXT PRIMARY KEY, term INTEGER NOT NULL);
INSERT OR IGNORE INTO fence VALUES ('orders', 0);
CREATE TABLE IF NOT EXISTS orders (id TEXT PRIMARY KEY, item TEXT NOT NULL, state TEXT NOT NULL, cents INTEGER);
CREATE INDEX IF NOT EXISTS orders_by_state ON orders (state);
CREATE TABLE IF NOT EXISTS mails (order_id TEXT NOT NULL);
CREATE TABLE IF NOT EXISTS positions (topic TEXT PRIMARY KEY, position TEXT NOT NULL);
"""


@dataclass
class Order:
    id: str
    item: str
    state: str
    cents: int | None


@dataclass
class Totals:
    orders: int
    cents: int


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

    def position(self, term: int) -> str | None:
        """Returns how far the events of placed orders have been read. The fence keeps earlier terms from going on."""
        with self._transaction(term):
            row = self._database.execute("SELECT position FROM positions WHERE topic = 'placed'").fetchone()
        return row["position"] if row else None

    def save_position(self, term: int, position: str | None) -> None:
        with self._transaction(term):
            self._set_position(position)

    def confirm(self, term: int, order_id: str, position: str | None) -> None:
        """Queues a mail. The position is in the same transaction, so a crash cannot keep one without the other."""
        with self._transaction(term):
            self._database.execute("INSERT INTO mails VALUES (?)", (order_id,))
            self._set_position(position)

    def mails(self) -> list[str]:
        return [row["order_id"] for row in self._database.execute("SELECT order_id FROM mails ORDER BY rowid")]

    def get(self, order_id: str) -> Order | None:
        row = self._database.execute("SELECT * FROM orders WHERE id = ?", (order_id,)).fetchone()
        return Order(**row) if row else None

    def recent(self) -> list[Order]:
        return [Order(**row) for row in self._database.execute("SELECT * FROM orders ORDER BY rowid DESC LIMIT 5")]

    def totals(self) -> Totals:
        query = "SELECT count(*) AS orders, coalesce(sum(cents), 0) AS cents FROM orders WHERE state != 'new'"
        return Totals(**self._database.execute(query).fetchone())

    def _set_position(self, position: str | None) -> None:
        self._database.execute("INSERT OR REPLACE INTO positions VALUES ('placed', ?)", (position or "",))

    @contextlib.contextmanager
    def _transaction(self, term: int) -> Iterator[None]:
        with self._database:
            fence = "UPDATE fence SET term = :term WHERE service = 'orders' AND term <= :term"
            if self._database.execute(fence, {"term": term}).rowcount == 0:
                raise FencedError(f"term {term} has ended")
            yield
