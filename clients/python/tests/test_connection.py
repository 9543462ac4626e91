import asyncio
from unittest import mock

from wamp_service._session import Session
from wamp_service._transport import Protocol

from .router import RouterTest, soon


class ConnectionTest(RouterTest):
    async def test_connection_that_closes_before_on_connect_raises_nothing(self) -> None:
        session = Session(mock.Mock(realm="realm1"), "ws://router")
        session.onConnect()  # Autobahn has taken the transport away again
        self.assertFalse(session.connected.is_set())

    async def test_short_silence_ends_only_a_session_with_heartbeats(self) -> None:
        timeouts: asyncio.Queue[float] = asyncio.Queue()

        async def watch(_: Protocol, timeout: float) -> None:
            timeouts.put_nowait(timeout)
            await asyncio.Event().wait()

        with mock.patch.object(Protocol, "wait_for_silence", watch):
            for abilities, want in [({"x_heartbeats": True}, 2), ({}, 30)]:
                began = asyncio.get_running_loop().time()
                if hasattr(self, "peer"):
                    self.peer.drop()
                await self.join(**abilities)
                timeout = await soon(timeouts.get())
                connecting = asyncio.get_running_loop().time() - began  # at least what the package adds
                self.assertTrue(want <= timeout <= want + connecting, f"{abilities}: {timeout} s")
