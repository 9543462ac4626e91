"""Tests the state and the end of sessions, their tokens, and moves between routers."""

import asyncio
import tempfile
import threading
from collections.abc import AsyncIterator, Awaitable, Callable
from pathlib import Path
from typing import Any
from unittest import mock

from wamp_service import CallError, Service, _tokens

from .router import (
    ABORT,
    CALL,
    ERROR,
    EVENT,
    GOODBYE,
    HELLO,
    INTERRUPT,
    INVOCATION,
    PUBLISH,
    PUBLISHED,
    RESULT,
    SUBSCRIBE,
    SUBSCRIBED,
    Peer,
    RouterTest,
    soon,
)

DENIED = "wamp.error.authentication_denied"
RENEW = "wamp.session.renew_token"


class StateTest(RouterTest):
    async def abort(self, reason: str) -> None:
        peer = await soon(self.factory.peers.get())
        await peer.expect(HELLO)
        peer.send(ABORT, {}, reason)

    async def test_state_tells_a_refusal_from_an_outage(self) -> None:
        seen: list[object] = []
        self.service.on_state(lambda *change: seen.append(change))
        self.service.on_state(lambda *_: 1 / 0)
        self.assertEqual(self.service.state, "stopped")
        await self.service.start()
        for reason in "wamp.close.system_shutdown", "wamp.error.authentication_failed", DENIED, DENIED:
            await self.abort(reason)
        self.assertEqual((self.service.state, self.service.refusal), ("refused", DENIED))
        with self.assertRaises(CallError) as caught:
            await self.service.call("com.p", timeout=0.01)
        self.assertEqual(
            (caught.exception.error, caught.exception.kwargs), ("wamp.error.not_connected", {"cause": DENIED})
        )
        peer = await self.welcome()
        await soon(self.service.ready())
        peer.drop()
        await self.until(lambda: self.service.state == "connecting")
        await soon(self.service.stop())
        states = [("connecting", None), ("refused", DENIED), ("ready", None), ("connecting", None), ("stopped", None)]
        self.assertEqual(seen, states)

    async def test_async_listener_can_stop_the_service(self) -> None:
        seen: list[str] = []

        @self.service.on_state
        async def give_up(state: str, _: str | None) -> None:
            if state != "connecting":
                await self.service.stop()
                seen.append(state)

        await self.service.start()
        await self.abort(DENIED)
        await self.until(lambda: len(seen) == 2)
        self.assertEqual(seen, ["refused", "stopped"])

    async def stop_with(self, step: Callable[[], Any], stop: Callable[[], Awaitable[Any]]) -> None:
        self.service.on_session(step)
        peer = await self.join()
        await soon(self.service.ready())
        stopping = asyncio.ensure_future(stop())
        await peer.expect(GOODBYE)
        peer.send(GOODBYE, {}, "wamp.close.goodbye_and_out")
        await soon(stopping)
        await self.until(lambda: self.service.state == "stopped")

    async def test_async_step_can_stop_the_service(self) -> None:
        returned = asyncio.Event()

        async def step() -> None:
            await self.service.stop()
            returned.set()

        await self.stop_with(step, returned.wait)

    async def test_synchronous_step_can_stop_the_service(self) -> None:
        returned = threading.Event()

        def step() -> None:
            self.service.from_thread(self.service.stop())
            returned.set()

        await self.stop_with(step, lambda: self.until(returned.is_set))

    async def test_endless_step_is_canceled_by_a_stop(self) -> None:
        seen: list[str] = []

        async def step() -> None:
            try:
                await asyncio.Event().wait()
            finally:
                await asyncio.sleep(0)
                seen.append("canceled")

        await self.stop_with(step, self.service.stop)
        await self.until(lambda: seen)

    async def test_step_runs_in_each_session_and_is_repeated_if_it_fails(self) -> None:
        self.service.procedure("com.p")(print)
        self.service.on_session(lambda: self.service.sync.publish("com.online"))
        for _ in range(2):
            peer = await self.join()
            await peer.accept_registration()
            peer.send(ERROR, PUBLISH, (await peer.expect(PUBLISH))[1], {}, "wamp.error.not_authorized")
            peer.send(PUBLISHED, (await peer.expect(PUBLISH))[1], 1)
            peer.drop()


class SessionEndTest(RouterTest):
    async def begin(self, grace_period: float) -> Peer:
        """Starts an async handler that waits for self.proceed, and a stream."""
        self.service = Service(self.address, redial_after=60, grace_period=grace_period)
        self.proceed = asyncio.Event()
        self.seen: list[str] = []

        @self.service.procedure("com.transfer")
        async def transfer() -> None:
            self.seen.append("debited")
            try:
                await self.proceed.wait()
            except asyncio.CancelledError:
                self.seen.append("canceled")
                raise
            self.seen.append(f"credited, canceled={self.service.invocation.canceled}")

        @self.service.procedure("com.watch")
        async def watch() -> AsyncIterator[None]:
            self.seen.append("streaming")
            try:
                await self.proceed.wait()
                yield
            finally:
                self.seen.append("closed")

        peer = await self.join()
        await peer.accept_registration(1)
        await peer.accept_registration(2)
        peer.send(INVOCATION, 1, 1, {})
        peer.send(INVOCATION, 2, 2, {"receive_progress": True})
        await self.until(lambda: len(self.seen) == 2)
        return peer

    async def test_handler_finishes_and_stream_stops(self) -> None:
        (await self.begin(600)).drop()
        await self.until(lambda: "closed" in self.seen)
        self.proceed.set()
        await self.until(lambda: len(self.seen) == 4)
        self.assertEqual(self.seen[2:], ["closed", "credited, canceled=True"])

    async def test_handler_is_canceled_after_the_grace_period(self) -> None:
        (await self.begin(0.01)).drop()
        await self.until(lambda: "canceled" in self.seen)

    async def test_interrupt_has_no_grace_period(self) -> None:
        (await self.begin(600)).send(INTERRUPT, 1, {})
        await self.until(lambda: "canceled" in self.seen)


class TokenTest(RouterTest):
    async def test_each_new_token_is_presented_until_the_router_has_decided(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        file = Path(folder.name, "token")
        await asyncio.to_thread(file.write_text, "first")
        self.service = Service(self.address, redial_after=60, ticket_file=str(file))
        pauses: asyncio.Queue[tuple[float, asyncio.Event]] = asyncio.Queue()

        async def sleep(seconds: float) -> None:
            over = asyncio.Event()
            pauses.put_nowait((seconds, over))
            await over.wait()

        async def after_pause(seconds: float, token: str) -> None:
            asked, over = await soon(pauses.get())
            self.assertAlmostEqual(asked, seconds, delta=seconds / 10)
            await asyncio.to_thread(file.write_text, token)
            over.set()

        async def renewal(token: str) -> int:
            call = await peer.expect_call(RENEW)
            self.assertEqual((call[2], call[4]), ({}, [token]))
            return int(call[1])

        with mock.patch.object(_tokens, "asyncio", mock.Mock(sleep=sleep)):
            peer = await self.join(x_token_expires_in=10_000_000)
            await after_pause(5000, "first")
            await after_pause(1000, "second")
            peer.send(ERROR, CALL, await renewal("second"), {}, "wamp.error.authentication_failed")
            await after_pause(1000, "second")
            peer.send(ERROR, CALL, await renewal("second"), {}, DENIED)
            await after_pause(5000, "second")
            await after_pause(1000, "third")
            peer.send(RESULT, await renewal("third"), {}, [40_000_000])
            await after_pause(20_000, "third")
        self.assertEqual(self.service.state, "ready")
        self.assertNotIn("second", "".join(self.log))


class MoveTest(RouterTest):
    async def asyncTearDown(self) -> None:
        self.old.drop()
        await super().asyncTearDown()

    async def announce(self) -> tuple[Peer, Peer]:
        """Opens a call and a subscription, announces a stop, and returns the old session and its successor."""
        self.states: list[str] = []
        self.service.on_state(lambda state, _: self.states.append(state))
        self.service.subscribe("com.t")(print)
        old = await self.join()
        old.send(SUBSCRIBED, (await old.expect(SUBSCRIBE))[1], 5)
        self.assertIs(old.hello["authextra"]["moves"], True)
        self.assertIs(old.hello["roles"]["callee"]["features"]["x_overlapping_moves"], True)
        self.long = asyncio.create_task(self.service.call("com.long", timeout=600))
        self.long_request = (await old.expect(CALL))[1]
        self.old = old
        old.send(EVENT, 1 << 53, 1, {"topic": "wamp.session.on_stop"})
        new = await self.welcome()
        self.assertEqual(new.hello["authextra"]["succeeds"], 1)
        return old, new

    async def test_open_call_finishes_at_the_old_router_and_new_ones_keep_their_order(self) -> None:
        old, new = await self.announce()
        prepare = await old.expect_call("wamp.session.prepare_move")
        early = asyncio.create_task(self.service.call("com.early", timeout=600))
        old.send(RESULT, (await old.expect_call("com.early"))[1], {})
        await soon(early)
        old.send(RESULT, prepare[1], {})
        move = await old.expect_call("wamp.session.move")
        self.assertTrue(new.inbox.empty())
        old.send(RESULT, move[1], {})
        calls: list[asyncio.Task[Any]] = []
        # Start a call in each iteration of the event loop: before, during and after the move to the new session.
        while new.inbox.qsize() < 3:
            calls.append(asyncio.create_task(self.service.call("com.p", len(calls), timeout=600)))
            await asyncio.sleep(0)
        sent = [await soon(new.inbox.get()) for _ in range(len(calls) + 1)]
        self.assertEqual([msg[4][0] for msg in sent if msg[0] == CALL], [*range(len(calls))])
        for msg in sent:
            new.send(*([RESULT, msg[1], {}] if msg[0] == CALL else [SUBSCRIBED, msg[1], 5]))
        await soon(asyncio.gather(*calls))
        old.send(RESULT, self.long_request, {}, ["late"])
        old.send(GOODBYE, {}, "wamp.close.drained")
        self.assertEqual(await soon(self.long), "late")
        self.assertEqual(self.states, ["connecting", "ready"])
        self.assertNotIn("not connected", "".join(self.log))

    async def test_session_that_the_program_has_used_through_autobahn_stays(self) -> None:
        old = await self.join()
        self.old = old
        await soon(self.service.ready())
        assert self.service.session
        testament = self.service.session.call("wamp.session.add_testament", "com.t", ["offline"], {})
        old.send(RESULT, (await old.expect(CALL))[1], {})
        await soon(testament)
        old.send(EVENT, 1 << 53, 1, {"topic": "wamp.session.on_stop"})
        # These round trips give the service time to open a new session, which it must not do.
        for _ in range(10):
            call = asyncio.create_task(self.service.call("com.p", timeout=600))
            old.send(RESULT, (await old.expect_call("com.p"))[1], {})
            await soon(call)
        old.send(GOODBYE, {}, "wamp.close.drained")
        new = await self.welcome()
        self.assertNotIn("succeeds", new.hello["authextra"])

    async def test_successor_takes_over_when_the_old_session_ends_first(self) -> None:
        old, new = await self.announce()
        old.send(ERROR, CALL, (await old.expect(CALL))[1], {}, "wamp.error.unavailable")
        old.send(GOODBYE, {}, "wamp.close.drained")
        # The call is repeated after a pause, which can end before the subscription is restored.
        subscribe, call = sorted([await soon(new.inbox.get()) for _ in range(2)])
        self.assertEqual((subscribe[0], call[0], call[3]), (SUBSCRIBE, CALL, "com.long"))
        new.send(RESULT, call[1], {})
        await soon(self.long)
        self.assertTrue(self.factory.peers.empty())

    async def test_lost_successor_is_replaced_after_the_move(self) -> None:
        old, new = await self.announce()
        prepare = await old.expect(CALL)
        new.drop()
        old.send(RESULT, prepare[1], {})
        old.send(RESULT, (await old.expect(CALL))[1], {})
        third = await self.welcome()
        await third.expect(SUBSCRIBE)
        old.send(RESULT, self.long_request, {}, ["late"])
        self.assertEqual(await soon(self.long), "late")
        stopping = asyncio.create_task(self.service.stop())
        for peer in old, third:
            await peer.expect(GOODBYE)
        for peer in old, third:
            peer.send(GOODBYE, {}, "wamp.close.goodbye_and_out")
        await soon(stopping)
