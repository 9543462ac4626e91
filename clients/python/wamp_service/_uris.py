"""Checks of URIs, so that a mistake is reported where it is made."""

import re

_EXACT = re.compile(r"[^\s.#]+(\.[^\s.#]+)*")
_PATTERN = re.compile(r"[^\s#]*")


def is_uri(uri: object, match: str = "exact") -> bool:
    return isinstance(uri, str) and bool((_EXACT if match == "exact" else _PATTERN).fullmatch(uri))


def check_uri(uri: object, match: str = "exact") -> None:
    """Raises ValueError unless uri is a URI, or a pattern for match."""
    if match not in ("exact", "prefix", "wildcard"):
        raise ValueError(f"match: {match!r} is not exact, prefix or wildcard")
    if not is_uri(uri, match):
        raise ValueError(f"{uri!r} is not a URI such as com.example.name")
