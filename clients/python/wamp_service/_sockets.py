"""Opens TCP connections without the event loop's executor.

asyncio looks names up in that executor, which a program can fill, and which ends with the main thread.
"""

import asyncio
import ipaddress
import socket
from collections.abc import Sequence
from typing import Any

from ._tasks import in_daemon_thread

# An address may be silent for this long before the next one is tried beside it (RFC 8305, section 5).
_ATTEMPT_DELAY = 0.25


async def connect(host: str, port: int) -> socket.socket:
    """Returns a connection to the first address of a host that answers."""
    untried = list(await _look_up(host, port))
    attempts: set[asyncio.Task[socket.socket]] = set()
    failures = []
    try:
        while untried or attempts:
            if untried:
                family, *_, address = untried.pop(0)
                attempts.add(asyncio.create_task(_connect_to(family, address)))
            delay = _ATTEMPT_DELAY if untried else None
            done, _pending = await asyncio.wait(attempts, timeout=delay, return_when=asyncio.FIRST_COMPLETED)
            for attempt in done:
                attempts.remove(attempt)
                if not attempt.exception():
                    return attempt.result()
                failures.append(str(attempt.exception()))
    finally:
        for attempt in attempts:
            attempt.cancel()
            attempt.add_done_callback(_discard)
    # Sort the failures, so that a repeated error has the same text and is logged only once.
    raise OSError(", ".join(sorted(failures)))


async def _look_up(host: str, port: int) -> Sequence[tuple[Any, ...]]:
    """Resolves host to tuples that begin with the address family and end with the socket address."""
    if _is_plain_address(host):
        return [(socket.AF_INET6 if ":" in host else socket.AF_INET, (host, port))]
    return await in_daemon_thread(lambda: socket.getaddrinfo(host, port, 0, socket.SOCK_STREAM), "wamp-lookup")


def _is_plain_address(host: str) -> bool:
    try:
        ipaddress.ip_address(host)
    except ValueError:
        return False
    return "%" not in host  # an IPv6 zone needs getaddrinfo


async def _connect_to(family: int, address: Any) -> socket.socket:
    # asyncio sets TCP_NODELAY only if the protocol is IPPROTO_TCP.
    sock = socket.socket(family, socket.SOCK_STREAM, socket.IPPROTO_TCP)
    try:
        sock.setblocking(False)
        await asyncio.get_running_loop().sock_connect(sock, address)
    except BaseException:
        sock.close()
        raise
    return sock


def _discard(attempt: "asyncio.Task[socket.socket]") -> None:
    if not attempt.cancelled() and not attempt.exception():
        attempt.result().close()
