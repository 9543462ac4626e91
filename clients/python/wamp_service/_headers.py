"""The program's headers for the WebSocket handshake. Their values may be secrets, so no error quotes one."""

import asyncio
import re
from collections.abc import Awaitable, Callable, Mapping

from ._login import call_provider

HeadersFunction = Callable[[], Mapping[str, str] | Awaitable[Mapping[str, str]]]

# A name is a token (RFC 9110, section 5.6.2).
_NOT_IN_NAME = re.compile(r"[^!#$%&'*+.^_`|~0-9A-Za-z-]")
# Control characters, and surrogates, which UTF-8 cannot encode.
_NOT_IN_VALUE = re.compile(r"[\x00-\x1f\x7f-\x9f\ud800-\udfff]")
_RESERVED = re.compile(r"host|upgrade|connection|content-length|transfer-encoding|sec-websocket-.*", re.IGNORECASE)


def copy_headers(given: object) -> dict[str, str]:
    """Returns a copy of valid headers, or raises ValueError."""
    if not isinstance(given, Mapping):
        raise ValueError(f"headers: a value of type {type(given).__name__} is not a mapping")
    for name, value in given.items():
        _check_name(name)
        if not isinstance(value, str):
            raise ValueError(f"headers: the value of {name!r} is not a string")
        if _NOT_IN_VALUE.search(value):
            raise ValueError(f"headers: the value of {name!r} has a line break or another control character")
    return dict(given)


def _check_name(name: object) -> None:
    if not isinstance(name, str) or not name:
        raise ValueError("headers: a name is empty or not a string")
    invalid = _NOT_IN_NAME.search(name)
    # Quote the name only up to the invalid character: the rest may be a value, as in "Cookie: secret".
    if invalid:
        raise ValueError(f"headers: a name cannot begin with {name[: invalid.end()]!r}")
    if _RESERVED.fullmatch(name):
        raise ValueError(f"headers: {name!r} is reserved for the WebSocket handshake")


async def fetch_headers(function: HeadersFunction, timeout: float) -> dict[str, str]:
    """Returns the headers for one connection. It raises ConnectionError, or ValueError for invalid ones."""
    # Unlike wait_for, wait distinguishes a CancelledError inside the function from the cancellation of this task.
    fetching = asyncio.create_task(call_provider(function, "headers"))
    try:
        done, _ = await asyncio.wait([fetching], timeout=timeout)
    finally:
        fetching.cancel()
    if not done:
        raise ConnectionError(f"cannot get the headers: no result within {timeout:g} s")
    try:
        headers = fetching.result()
    except (Exception, asyncio.CancelledError) as error:
        raise ConnectionError(f"cannot get the headers: {str(error) or type(error).__name__}") from error
    return copy_headers(headers)
