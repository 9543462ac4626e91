"""Chooses the address and the time of each attempt to connect."""

import email.utils
import random
import time
from datetime import timezone

_FIRST_BACKOFF = 0.05
_DEFAULT_MAX_BACKOFF = 1.0
# A server names the same Retry-After to all clients, so each lengthens it by a random factor of up to this.
_RETRY_AFTER_SPREAD = 1.5
# The largest share of max_backoff that a Retry-After can ask for. The rest leaves room for the random part.
_RETRY_AFTER_SHARE = 0.8


class Backoff:
    """The attempts to connect, in rounds that try each address once.

    Without the setting max_backoff, the pauses stay below a second and Retry-After is ignored. The same holds for an
    urgent attempt, which replaces a session at a stopping router.
    """

    def __init__(self, addresses: list[str], spread: bool, max_backoff: float | None) -> None:
        self._addresses = addresses
        self._spread = spread
        self._max_backoff = max_backoff
        self._backoff = _FIRST_BACKOFF  # the upper bound of the next pause
        # The address of the last session that was stable or has left a stopping router. Each round tries it last.
        self._lost: str | None = None
        self._untried: list[str] = []  # the addresses yet to try in this round
        self._first_round = True
        self._not_before: dict[str, float] = {}  # maps addresses to the monotonic time that Retry-After has named

    def reset(self, lost: str | None) -> None:
        """Begins the first round. lost is the address of the session that is to be replaced, if any."""
        self._backoff = _FIRST_BACKOFF
        self._lost = lost
        self._untried = attempt_order(self._addresses, self._spread, lost)
        self._first_round = True

    def next_attempt(self, urgent: bool) -> tuple[str, float]:
        """Returns the address to try next, and the seconds until its Retry-After has passed."""
        now = time.monotonic()
        not_before = {} if urgent else self._not_before
        waits = {address: max(0, not_before.get(address, now) - now) for address in self._addresses}
        shortest = min(waits.values())
        new_round = all(waits[address] > shortest for address in self._untried)
        if new_round:
            self._untried = attempt_order(self._addresses, self._spread, self._lost)
            self._first_round = False
        # With the setting, pauses grow at each attempt, so that many addresses do not delay reaching the limit.
        if new_round or (self._is_paced(urgent) and not self._first_round):
            self._backoff = min(2 * self._backoff, self._limit(urgent))
        address = next(address for address in self._untried if waits[address] == shortest)
        self._untried.remove(address)
        return address, shortest

    def pause(self, urgent: bool) -> float:
        """Returns the seconds to wait after a failed attempt or a short session."""
        backoff = min(self._backoff, self._limit(urgent))
        # With the setting, a pause has a lower bound too, which limits the rate of attempts.
        return random.uniform(backoff / 2 if self._is_paced(urgent) else 0, backoff)

    def note_retry_after(self, address: str, header: str) -> None:
        """Delays the next attempt at an address that has refused a handshake with the header Retry-After."""
        if self._max_backoff:
            shortest = min(_parse_retry_after(header), _RETRY_AFTER_SHARE * self._max_backoff)
            longest = min(_RETRY_AFTER_SPREAD * shortest, self._max_backoff)
            self._not_before[address] = time.monotonic() + random.uniform(shortest, longest)

    def _is_paced(self, urgent: bool) -> bool:
        return self._max_backoff is not None and not urgent

    def _limit(self, urgent: bool) -> float:
        limit = self._max_backoff or _DEFAULT_MAX_BACKOFF
        return min(limit, _DEFAULT_MAX_BACKOFF) if urgent else limit


def attempt_order(addresses: list[str], spread: bool, lost: str | None) -> list[str]:
    """Returns the addresses for one round of attempts. The router that has just been lost comes last."""
    order = random.sample(addresses, len(addresses)) if spread else addresses
    return sorted(order, key=lambda address: address == lost)


def _parse_retry_after(header: str) -> float:
    """Returns the seconds in a number or until an HTTP date (RFC 9110, section 10.2.3), or 0 for any other text."""
    if header.isdecimal():
        return float(header)
    try:
        date = email.utils.parsedate_to_datetime(header)
        return date.replace(tzinfo=date.tzinfo or timezone.utc).timestamp() - time.time()
    except (ValueError, OverflowError):
        return 0
