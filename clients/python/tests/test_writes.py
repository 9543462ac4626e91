"""Tests when messages are written to the socket."""

import asyncio
import contextlib
import select
import socket
import sys
import time
import unittest
from collections.abc import Iterator
from typing import Any
from unittest import mock

from wamp_service import ApplicationError, CallError, Service
from wamp_service._outbox import Outbox

from .router import (
    CALL,
    ERROR,
    EVENT,
    INTERRUPT,
    INVOCATION,
    PUBLISH,
    PUBLISHED,
    RESULT,
    SUBSCRIBE,
    SUBSCRIBED,
    YIELD,
    Peer,
    RouterTest,
    soon,
)


def block_until_received(peer: Peer, text: bytes) -> bool:
    """Blocks the event loop, and so the peer too, until text is in the peer's socket. It gives up after 10 s."""
    deadline = time.monotonic() + 10
    with peer.transport.get_extra_info("socket").dup() as sock:
        while select.select([sock], [], [], max(0, deadline - time.monotonic()))[0] and time.monotonic() < deadline:
            if text in unmasked(sock.recv(1 << 16, socket.MSG_PEEK)):
                return True
    return False


def unmasked(frames: bytes) -> bytes:
    """Returns the payloads of a client's short frames."""
    payloads = bytearray()
    while len(frames) > 6:
        end = 6 + (frames[1] & 0x7F)
        payloads.extend(byte ^ frames[2 + index % 4] for index, byte in enumerate(frames[6:end]))
        frames = frames[end:]
    return bytes(payloads)


@contextlib.contextmanager
def one_write(peer: Peer) -> Iterator[None]:
    """Makes the peer's messages arrive together."""
    with mock.patch.object(peer, "sendData") as send:
        yield
    peer.transport.write(b"".join(call.args[0] for call in send.call_args_list))


class WritesTest(RouterTest):
    async def test_requests_of_one_pass_share_a_write(self) -> None:
        peer = await self.join()
        await soon(self.service.ready())
        session: Any = self.service.session
        transport = session.protocol.transport
        with mock.patch.object(session.protocol, "transport", wraps=transport) as spy:
            calls = asyncio.gather(*(self.service.call("com.p", number) for number in range(20)))
            requests = [await peer.expect(CALL) for _ in range(20)]
        self.assertEqual([request[4] for request in requests], [[number] for number in range(20)])
        self.assertEqual(sum(b"com.p" in unmasked(call.args[0]) for call in spy.write.call_args_list), 1)
        for request in requests:
            peer.send(RESULT, request[1], {})
        await soon(calls)

    async def answer_two_calls(self) -> list[Any]:
        """Calls com.quick and com.slow in one pass, and returns the second one's result."""
        peer = await self.join()
        await peer.accept_registration(1)
        await peer.accept_registration(2)
        with one_write(peer):
            peer.send(INVOCATION, 1, 1, {})
            peer.send(INVOCATION, 2, 2, {})
        await peer.expect(YIELD)
        result: list[Any] = (await peer.expect(YIELD))[3]
        return result

    async def quick(self) -> str:
        return "early"

    async def test_blocking_handler_does_not_hold_back_an_earlier_result(self) -> None:
        self.service.procedure("com.quick")(self.quick)

        @self.service.procedure("com.slow")
        async def slow() -> bool:
            return block_until_received(self.peer, b"early")

        self.assertEqual(await self.answer_two_calls(), [True])

    async def test_blocking_hook_does_not_hold_back_an_earlier_result(self) -> None:
        self.service.procedure("com.quick")(self.quick)
        self.service.procedure("com.slow")(self.quick)
        arrived = []

        @self.service.use
        def hook(incoming: Any) -> Iterator[None]:
            if incoming.uri == "com.slow":
                arrived.append(block_until_received(self.peer, b"early"))
            yield

        await self.answer_two_calls()
        self.assertEqual(arrived, [True])

    async def test_task_that_a_handler_starts_does_not_hold_back_its_answer(self) -> None:
        tasks: list[asyncio.Task[bool]] = []

        async def work() -> bool:
            return block_until_received(self.peer, b"early")

        @self.service.procedure("com.start")
        async def start(fails: bool) -> str:
            tasks.append(asyncio.create_task(work()))
            if fails:
                raise ApplicationError("com.early")
            return "early"

        peer = await self.join()
        await peer.accept_registration()
        for request, answer in enumerate([YIELD, ERROR], 1):
            peer.send(INVOCATION, request, 1, {}, [answer == ERROR])
            await peer.expect(answer)
        self.assertEqual(await asyncio.gather(*tasks), [True, True])

    async def test_blocking_generator_does_not_hold_back_its_earlier_item(self) -> None:
        @self.service.procedure("com.rows")
        async def rows() -> Any:
            yield "early"
            yield block_until_received(self.peer, b"early")

        peer = await self.join()
        await peer.accept_registration()
        peer.send(INVOCATION, 1, 1, {"receive_progress": True})
        self.assertEqual([(await peer.expect(YIELD))[3] for _ in range(2)], [["early"], [True]])

    async def test_generator_that_never_waits_is_interrupted(self) -> None:
        closed = asyncio.Event()

        @self.service.procedure("com.rows")
        async def rows() -> Any:
            try:
                while True:
                    yield 0
            finally:
                closed.set()

        peer = await self.join()
        await peer.accept_registration()
        peer.send(INVOCATION, 1, 1, {"receive_progress": True})
        await peer.expect(YIELD)
        peer.send(INTERRUPT, 1, {})
        await soon(closed.wait())

    async def test_blocking_event_handler_does_not_hold_back_a_publication_of_another_service(self) -> None:
        other = Service(self.address, redial_after=60, serializer="json")
        await other.start()
        other_peer = await self.welcome()
        await soon(other.ready())
        arrived: asyncio.Future[bool] = asyncio.Future()

        @self.service.subscribe("com.news")
        async def on_news(first: bool) -> None:
            if first:
                other.publish_nowait("com.early")
            else:
                arrived.set_result(block_until_received(other_peer, b"com.early"))

        await self.service.start()
        peer = await self.welcome()
        peer.send(SUBSCRIBED, (await peer.expect(SUBSCRIBE))[1], 1)
        with one_write(peer):
            peer.send(EVENT, 1, 1, {}, [True])
            peer.send(EVENT, 1, 2, {}, [False])
        other_peer.send(PUBLISHED, (await other_peer.expect(PUBLISH))[1], 1)
        await self.until(lambda: not other._wamp_service.run.has_open_events)
        other_peer.drop()
        await soon(other.stop())
        self.assertTrue(await soon(arrived))

    @unittest.skipIf(sys.version_info < (3, 12), "needs eager tasks")
    async def test_eager_handler_is_answered_once(self) -> None:
        self.service.procedure("com.quick")(self.quick)
        peer = await self.join()
        await peer.accept_registration()
        await soon(self.service.ready())
        asyncio.get_running_loop().set_task_factory(vars(asyncio)["eager_task_factory"])
        for request in 1, 2:
            peer.send(INVOCATION, request, 1, {})
            self.assertEqual((await peer.expect(YIELD))[1], request)


class OtherLoopTest(unittest.TestCase):
    def test_loop_such_as_uvloop_gets_each_message_at_once(self) -> None:
        written: list[bytes] = []
        with mock.patch("asyncio.get_running_loop", return_value=mock.Mock(asyncio.AbstractEventLoop)):
            outbox = Outbox(written.append)
        self.addCleanup(outbox.discard)
        outbox.add(b"early", binary=False)
        self.assertEqual(list(map(unmasked, written)), [b"early"])


class LongTimeoutTest(RouterTest):
    @mock.patch("wamp_service._timers._DELAY", 0.001)
    async def test_timeout_that_gets_its_timer_later_expires(self) -> None:
        await self.join()
        await soon(self.service.ready())
        for _ in range(2):
            with self.assertRaisesRegex(CallError, "no result from com.p within 0.05 s"):
                await soon(self.service.call("com.p", timeout=0.05))
