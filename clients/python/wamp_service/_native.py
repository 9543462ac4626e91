"""The functions that native libraries speed up.

The package depends on these libraries, except where they have no builds, such as on PyPy. The standard library then
gives the same results more slowly.
"""

import functools
import importlib
from collections.abc import Callable
from typing import Any


def _installed(name: str) -> Any:
    try:
        return importlib.import_module(name)
    except ImportError:
        return None


def _apply_mask(data: bytes | memoryview, mask: bytes) -> bytes:
    masked = bytearray(data)
    for offset, key in enumerate(mask):
        masked[offset::4] = masked[offset::4].translate(_xor_table(key))
    return bytes(masked)


@functools.cache
def _xor_table(key: int) -> bytes:
    return bytes(value ^ key for value in range(256))


# None without orjson, and with a version that is older than the one which the package requires.
orjson: Any = _installed("orjson") if hasattr(_installed("orjson"), "Fragment") else None

_base64 = _installed("pybase64") or importlib.import_module("base64")
b64encode: Callable[[bytes | bytearray | memoryview], bytes] = _base64.b64encode
b64decode: Callable[..., bytes] = _base64.b64decode

# Masks the payload of a WebSocket frame (RFC 6455, section 5.3). Many builds of Autobahn do that byte by byte.
apply_mask: Callable[..., bytes] = getattr(_installed("websockets.speedups"), "apply_mask", _apply_mask)
