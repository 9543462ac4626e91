"""Tests the reading and masking of WebSocket frames."""

import random
import tracemalloc
import unittest
from unittest import mock

from wamp_service import _native
from wamp_service._frames import Splitter
from wamp_service._transport import Protocol

from .router import INVOCATION, YIELD, RouterTest, soon

HANDSHAKE = b"HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n\r\n"
PING = b"\x89\x02hi"
MEDIUM = bytes(range(256))
LARGE = MEDIUM * 256


class SplitterTest(unittest.TestCase):
    def test_any_cuts_give_the_same_messages(self) -> None:
        frames = [b"\x81\x00", b"\x82\x7e\x01\x00" + MEDIUM, b"\x02\x01a", PING, b"\x00\x00", b"\x80\x01b"]
        frames += [b"\x81\x04\r\n\r\n", b"\x82\x7f" + len(LARGE).to_bytes(8, "big") + LARGE, b"\x81\x01z"]
        data = HANDSHAKE + b"".join(frames)
        want = [(b"", False), (MEDIUM, True), (b"ab", True), (b"\r\n\r\n", False), (LARGE, True), (b"z", False)]
        places = [*range(1, len(data) - len(LARGE)), *range(len(data) - 9, len(data))]
        messages: list[tuple[bytes, bool]] = []
        other = bytearray()
        for seed in range(200):
            rng = random.Random(seed)
            cuts = sorted(rng.sample(places, rng.choice([0, 5, 50, len(places)])))
            messages.clear()
            other.clear()
            splitter = Splitter(lambda payload, binary: messages.append((payload, binary)), other.extend)
            for start, end in zip([0, *cuts], [*cuts, len(data)], strict=True):
                splitter.feed(data[start:end])
            self.assertTrue(messages == want, f"seed {seed}")
            self.assertEqual(other, HANDSHAKE + PING, f"seed {seed}")

    def test_both_maskers_follow_the_rfc(self) -> None:
        for apply_mask in _native.apply_mask, _native._apply_mask:
            self.assertEqual(apply_mask(memoryview(b"Hello"), b"\x37\xfa\x21\x3d"), b"\x7f\x9f\x4d\x51\x58")


class FramesTest(RouterTest):
    async def test_fragments_and_pings_are_answered(self) -> None:
        self.service.procedure("com.p")(lambda text: text)
        peer = await self.join()
        await peer.accept_registration()
        pongs: list[bytes] = []
        peer.onPong = pongs.append
        peer.sendPing(b"hi")
        peer.sendMessage(b'[%d,1,1,{},["text"]]' % INVOCATION, fragmentSize=3)
        self.assertEqual((await peer.expect(YIELD))[3], ["text"])
        await self.until(lambda: pongs == [b"hi"])

    async def test_further_connections_need_little_memory(self) -> None:
        protocols = [Protocol()]
        tracemalloc.start()
        self.addCleanup(tracemalloc.stop)
        protocols += [Protocol() for _ in range(10)]
        self.assertLess(tracemalloc.get_traced_memory()[0] / 10, 32 << 10)

    async def test_invalid_frame_ends_the_connection(self) -> None:
        frames = {
            "masked": b"\x81\x80mask",
            "reserved bit": b"\xc1\x00",
            "unknown opcode": b"\x83\x00",
            "continuation of nothing": b"\x80\x00",
            "message inside a message": b"\x01\x00\x81\x00",
        }
        for name, frame in frames.items():
            with self.subTest(name), mock.patch.object(Protocol, "log"):
                peer = await self.join()
                peer.transport.write(frame)
                await soon(peer.is_closed)
