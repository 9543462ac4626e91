"""Renews the token of a session before it expires."""

import asyncio
import time

from ._errors import AUTHENTICATION_FAILED, CallError, SessionLostError
from ._login import Login
from ._session import Session
from ._tasks import log

_MIN_PAUSE = 0.1
_MIN_RETRY_PAUSE = 1.0


async def renew_token(session: Session, login: Login) -> None:
    """Renews the session's token, by polling login for a new one in the second half of each token's lifetime."""
    expiry = session.token_expiry
    if expiry is None or login.method != "ticket":
        return
    presented = session.secret
    pause = (expiry - time.monotonic()) / 2
    while True:
        await asyncio.sleep(max(_MIN_PAUSE, pause))
        left = expiry - time.monotonic()
        if left <= 0:
            return
        pause = max(_MIN_RETRY_PAUSE, left / 10)
        token = None
        try:
            token = await login.token_for_renewal()
            # There may be no new token yet: the kubelet replaces the token file only late in the token's life.
            if not token or token == presented:
                continue
            result = await session.ask("wamp.session.renew_token", token)
        except SessionLostError:
            return
        except Exception as error:  # the program's function may raise anything
            log.warning("cannot renew the token: %s", error)
            if token and isinstance(error, CallError) and error.error != AUTHENTICATION_FAILED:
                presented = token
                pause = max(_MIN_RETRY_PAUSE, left / 2)
        else:
            presented = token
            left = result[3][0] / 1000
            expiry = time.monotonic() + left
            pause = left / 2
