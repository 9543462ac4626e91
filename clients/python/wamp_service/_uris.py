"""Checks of URIs, so that a mistake is reported where it is made."""

import functools
import re

_EXACT = re.compile(r"[^\s.#]+(\.[^\s.#]+)*")
_PATTERN = re.compile(r"[^\s#]*")


def is_uri(uri: object, match: str = "exact") -> bool:
    return isinstance(uri, str) and bool((_EXACT if match == "exact" else _PATTERN).fullmatch(uri))


@functools.lru_cache(256)
def _is_exact(uri: str) -> bool:
    """Like is_uri, but faster for the few URIs that most programs use."""
    return is_uri(uri)


def check_uri(uri: object, match: str = "exact") -> None:
    """Raises ValueError unless uri is a URI, or a pattern for match."""
    if type(uri) is str and match == "exact" and _is_exact(uri):
        return
    if match not in ("exact", "prefix", "wildcard"):
        raise ValueError(f"match: {match!r} is not exact, prefix or wildcard")
    if not is_uri(uri, match):
        raise ValueError(f"{uri!r} is not a URI such as com.example.name")
