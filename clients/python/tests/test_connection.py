import asyncio
import contextvars
import socket
from unittest import mock

from autobahn.exception import Disconnected
from wamp_service._outbox import _PIECE_SIZE
from wamp_service._session import Session
from wamp_service._transport import Protocol

from .router import INVOCATION, YIELD, RouterTest, soon


class ConnectionTest(RouterTest):
    async def test_connection_that_closes_before_on_connect_raises_nothing(self) -> None:
        session = Session(mock.Mock(realm="realm1"), "ws://router")
        session.onConnect()  # the session has no transport, as if Autobahn had already lost the connection
        self.assertFalse(session.connected.is_set())

    async def test_writes_to_a_broken_connection_log_no_warning_each(self) -> None:
        await self.join()
        await soon(self.service.ready())
        session = self.service.session
        assert isinstance(session, Session)
        # Make the next write fail, as if the router had closed the connection while the process was paused.
        session.protocol.transport.get_extra_info("socket").shutdown(socket.SHUT_WR)
        with self.assertNoLogs("asyncio", "WARNING"):
            for _ in range(20):
                session.publish("com.news")
        await self.welcome()  # the service has noticed the loss, and reconnects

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
                # The package adds the time for connecting to the timeout. This is an upper bound of that time.
                connecting = asyncio.get_running_loop().time() - began
                self.assertTrue(want <= timeout <= want + connecting, f"{abilities}: {timeout} s")

    async def test_messages_of_each_length_arrive(self) -> None:
        self.service.procedure("com.p")(lambda text: text)
        peer = await self.join()
        await peer.accept_registration()
        envelope = len('[70,1,{},["é"]]'.encode())
        # Try the sizes around which a frame changes the encoding of its length, or is written in pieces.
        for size in [*range(124, 133), *range(65534, 65538), *range(_PIECE_SIZE, _PIECE_SIZE + 2), 2 * _PIECE_SIZE + 3]:
            text = "é" + "x" * (size - envelope)
            peer.send(INVOCATION, 1, 1, {}, [text])
            self.assertEqual((await peer.expect(YIELD))[3], [text])

    async def test_message_is_refused_while_the_websocket_closes(self) -> None:
        protocol = Protocol()
        protocol.state = Protocol.STATE_CLOSING
        with self.assertRaises(Disconnected):
            protocol.sendMessage(b"x" * 1000)

    async def test_handler_does_not_see_the_context_of_a_reader_that_resumes_the_socket(self) -> None:
        tenant = contextvars.ContextVar("tenant", default="none")
        self.service.procedure("com.p")(lambda: tenant.get())
        peer = await self.join()
        await peer.accept_registration()
        await soon(self.service.ready())
        session = self.service.session
        assert isinstance(session, Session)
        tenant.set("acme")
        session.protocol.set_reading(False)
        session.protocol.set_reading(True)
        peer.send(INVOCATION, 1, 1, {})
        self.assertEqual((await peer.expect(YIELD))[3], ["none"])
