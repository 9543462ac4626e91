"""Tests that the option `threads` limits synchronous handlers, and that their nested calls do not deadlock."""

import asyncio
import threading
from typing import Any
from unittest import mock

from wamp_service import Service, _permits

from .router import CALL, INVOCATION, RESULT, YIELD, Peer, RouterTest, soon


class PlacesTest(RouterTest):
    async def serve(self, threads: int, **handlers: Any) -> Peer:
        """Registers each handler as com.NAME, with its name as the key of self.registrations."""
        self.service = Service(self.address, redial_after=60, threads=threads)
        self.registrations = {f"com.{name}": number for number, name in enumerate(handlers, 1)}
        for name, handler in handlers.items():
            self.service.procedure(f"com.{name}")(handler)
        peer = await self.join()
        for number in self.registrations.values():
            await peer.accept_registration(number)
        return peer

    async def route(self, peer: Peer, uris: list[str], keep_hash: bool = True) -> list[Any]:
        """Invokes the URIs, and routes the handlers' nested calls. A procedure without a handler returns 1."""
        for request, uri in enumerate(uris, 1):
            peer.send(INVOCATION, request, self.registrations[uri], {})
        results: list[Any] = []
        while len(results) < len(uris):
            msg = await soon(peer.inbox.get())
            if msg[0] == CALL and msg[3] in self.registrations:
                peer.send(INVOCATION, 1000 + msg[1], self.registrations[msg[3]], msg[2] if keep_hash else {})
            elif msg[0] == CALL:
                await asyncio.sleep(0.002)
                peer.send(RESULT, msg[1], {}, [1])
            else:
                self.assertEqual(msg[0], YIELD, msg)
                if msg[1] > 1000:
                    peer.send(RESULT, msg[1] - 1000, {}, msg[3])
                else:
                    results += msg[3]
        return results

    def call(self, uri: str) -> Any:
        return self.service.sync.call(uri, timeout=600)

    async def test_one_thread_is_a_lock_however_long_its_calls_take(self) -> None:
        balance = 0

        def book() -> None:
            nonlocal balance
            balance = balance + self.call("com.fee")

        with mock.patch.object(_permits, "_STALL", 0.0001):
            await self.route(await self.serve(1, deposit=book, refund=book), ["com.deposit", "com.refund"] * 10)
        self.assertEqual(balance, 20)

    async def test_handlers_that_make_calls_use_no_further_threads(self) -> None:
        def work() -> int:
            self.call("com.fee")
            return threading.get_ident()

        with mock.patch.object(_permits, "_STALL", 600):
            peer = await self.serve(3, a=work, b=work, c=work, d=work)
            self.assertEqual(len(set(await self.route(peer, [*self.registrations] * 5))), 3)

    async def test_place_is_lent_through_an_async_handler(self) -> None:
        async def middle() -> Any:
            return sum(await asyncio.gather(*(self.service.call("com.inner", timeout=600) for _ in range(3))))

        peer = await self.serve(1, outer=lambda: self.call("com.middle"), middle=middle, inner=lambda: 1)
        self.assertEqual(await self.route(peer, ["com.outer"] * 3), [3] * 3)

    async def test_call_that_comes_back_through_another_process_gets_a_spare_place(self) -> None:
        with mock.patch.object(_permits, "_STALL", 0.02):
            peer = await self.serve(2, outer=lambda: self.call("com.inner"), inner=lambda: 1)
            self.assertEqual(await self.route(peer, ["com.outer"] * 10, keep_hash=False), [1] * 10)
