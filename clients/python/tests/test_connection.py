import asyncio
import socket
from unittest import mock

from autobahn.exception import Disconnected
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

    async def test_large_messages_arrive_without_autobahns_slow_mask(self) -> None:
        self.service.procedure("com.p")(lambda size: "é" + "x" * size)
        peer = await self.join()
        await peer.accept_registration()
        envelope = len('[70,1,{},["é"]]'.encode())
        with (
            mock.patch("wamp_service._transport._NATIVE_MASKER", False),
            mock.patch.object(Protocol, "sendFrame", autospec=True, side_effect=Protocol.sendFrame) as send_frame,
        ):
            # Try the sizes around which a WebSocket frame changes the encoding of its length.
            for size in [*range(124, 133), *range(65534, 65538)]:
                send_frame.reset_mock()
                peer.send(INVOCATION, 1, 1, {}, [size - envelope])
                self.assertEqual((await peer.expect(YIELD))[3], ["é" + "x" * (size - envelope)])
                texts = [call for call in send_frame.call_args_list if call.kwargs["opcode"] == 1]
                self.assertEqual(len(texts), 1 if size < 128 else 0, size)

    def test_large_message_is_refused_while_the_websocket_closes(self) -> None:
        protocol = Protocol.__new__(Protocol)
        protocol.state = Protocol.STATE_CLOSING
        with (
            mock.patch("wamp_service._transport._NATIVE_MASKER", False),
            mock.patch.object(Protocol, "isOpen", return_value=True),
            self.assertRaises(Disconnected),
        ):
            protocol.sendMessage(b"x" * 1000)
