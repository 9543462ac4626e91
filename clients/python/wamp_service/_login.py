"""Log-in methods. Autobahn computes the signatures."""

import asyncio
import importlib
import inspect
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from autobahn.wamp import auth

from ._tasks import in_daemon_thread, is_foreign_cancellation

TokenFunction = Callable[[], str | Awaitable[str]]

_WITHOUT_SECRET = ("anonymous", "tls")
# For each method with a secret: the argument of Autobahn's authenticator, and the modules that it needs.
_WITH_SECRET = {
    "ticket": ("ticket", []),
    "wampcra": ("secret", []),
    "scram": ("password", ["argon2", "passlib"]),
    "wamp-scram": ("password", ["argon2", "passlib"]),
    "cryptosign": ("privkey", ["nacl"]),
}
BYTE_ORDER_MARK = "\ufeff"


@dataclass(frozen=True)
class Login:
    method: str
    authid: str | None
    secret_file: str | None
    token: TokenFunction | None = None  # replaces secret_file
    fresh_token: TokenFunction | None = None  # replaces token in renewals

    def __post_init__(self) -> None:
        if self.method in _WITHOUT_SECRET or self.token:
            return
        if self.method not in _WITH_SECRET:
            known = ", ".join([*_WITHOUT_SECRET, *_WITH_SECRET])
            raise ValueError(f"WAMP_AUTHMETHOD: {self.method!r} is not one of {known}")
        if not self.secret_file:
            raise ValueError(f"WAMP_AUTHMETHOD {self.method} needs WAMP_SECRET_FILE")
        secret = self.secret()
        try:
            for module in _WITH_SECRET[self.method][1]:
                importlib.import_module(module)
            self.authenticator(secret)  # detects further missing modules that this Autobahn version needs
        except ImportError as error:
            raise ValueError(f"WAMP_AUTHMETHOD {self.method} needs autobahn[encryption,scram]: {error}") from None
        except ValueError:
            raise ValueError(f"WAMP_SECRET_FILE: {self.secret_file} has no valid secret for {self.method}") from None

    def secret(self) -> str | None:
        """Returns the ticket or secret, or None. It reads the file each time, because tokens are rotated."""
        if self.method in _WITHOUT_SECRET or not self.secret_file:
            return None
        secret = _read_secret(Path(self.secret_file))
        # A mark cannot be part of a key in hex. Any other secret keeps it, because the router's copy may have it too.
        return secret.removeprefix(BYTE_ORDER_MARK).strip() if self.method == "cryptosign" else secret

    async def token_for_renewal(self) -> str | None:
        function = self.fresh_token or self.token
        return await fetch_token(function) if function else self.secret()

    def authenticator(self, secret: str | None) -> Any:
        """Returns Autobahn's authenticator, or None."""
        if secret is None:
            return None
        arguments = {_WITH_SECRET[self.method][0]: secret, "authid": self.authid or ""}
        return auth.create_authenticator(self.method.removeprefix("wamp-"), **arguments)


def _read_secret(file: Path) -> str:
    try:
        return file.read_bytes().decode().strip()
    except UnicodeDecodeError:
        # The original error contains the secret.
        raise ValueError(f"the secret in {file} is not UTF-8 text") from None


async def call_provider(function: Callable[[], object], option: str) -> object:
    """Calls a coroutine function on the event loop, and any other in a thread, since it may wait for an issuer."""
    is_async = inspect.iscoroutinefunction(function)
    result: object = function() if is_async else await in_daemon_thread(function, f"wamp-{option}")
    if not inspect.isawaitable(result):
        return result
    try:
        return await result
    except asyncio.CancelledError as error:
        if is_foreign_cancellation():
            raise RuntimeError(f"the {option} function has awaited something that was canceled") from error
        raise


async def fetch_token(function: TokenFunction) -> str:
    token = await call_provider(function, "token")
    if not isinstance(token, str):
        raise TypeError(f"the token function has returned a value of type {type(token).__name__}")
    return token
