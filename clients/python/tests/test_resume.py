"""Tests that subscriptions resume by default, and that the steps of on_session replace their earlier handlers."""

import asyncio
import contextvars
import functools
import sys
import unittest
from typing import Any

from wamp_service import Setup, Subscription

from .router import (
    ERROR,
    EVENT,
    INVOCATION,
    REGISTER,
    SUBSCRIBE,
    SUBSCRIBED,
    UNREGISTER,
    UNREGISTERED,
    YIELD,
    RouterTest,
    soon,
)
from .test_events import accept


class ResumeTest(RouterTest):
    async def reconnect(self) -> Any:
        """Begins a session, and returns the options of its SUBSCRIBE."""
        if hasattr(self, "peer"):
            self.peer.drop()
        return await accept(await self.join())

    async def test_position_is_not_among_the_details(self) -> None:
        got: list[object] = []
        self.service.subscribe("com.t")(lambda: got.extend([self.service.event.position, self.service.event.details]))
        await self.reconnect()
        self.peer.send(EVENT, 5, 1, {"_position": "a", "_request_id": "r"})
        await self.until(lambda: got)
        self.assertEqual(got, ["a", {"_request_id": "r"}])

    async def test_default_resumes(self) -> None:
        got: list[object] = []
        self.service.subscribe("com.t", on_gap=lambda: got.append("gap"))(got.append)
        first = await self.reconnect()
        self.assertEqual(first["_position"], "")
        self.peer.send(EVENT, 5, 1, {"_position": "a"}, [1])
        await self.until(lambda: got == [1])
        self.assertEqual(await self.reconnect(), {"_position": "a", "_subscriber": first["_subscriber"]})
        self.peer.send(EVENT, 5, 1, {"_position": "b"}, [2])
        await self.until(lambda: got == [1, 2])

    async def test_event_of_a_topic_without_a_history_has_no_position(self) -> None:
        got: list[str | None] = []

        @self.service.subscribe("com.t")
        async def note() -> None:
            got.append(self.service.event.position)

        await self.reconnect()
        self.peer.send(EVENT, 5, 1, {})
        self.peer.send(EVENT, 5, 2, {"_position": "a"})
        await self.until(lambda: len(got) == 2)
        self.assertEqual(got, [None, "a"])

    async def test_false_never_resumes(self) -> None:
        self.service.subscribe("com.t", resume=False)(print)
        self.assertEqual(await self.reconnect(), {})
        with self.assertRaisesRegex(ValueError, "resume=False"):
            self.service.subscribe("com.t", resume=False, on_gap=print)

    async def test_reconnect_without_a_history_is_logged(self) -> None:
        self.service.subscribe("com.t")(print)
        await self.reconnect()
        await soon(self.service.ready())
        await self.reconnect()
        await self.until(lambda: "events of com.t may be missing" in self.log)

    async def test_handler_that_joins_during_an_outage_gets_all_retained_events(self) -> None:
        got: list[int] = []
        self.service.subscribe("com.t")(got.append)
        await self.reconnect()
        self.peer.send(EVENT, 5, 1, {"_position": "a"}, [1])
        await self.until(lambda: got)
        self.peer.drop()
        await self.until(lambda: not self.service.session)
        self.service.subscribe("com.t", retained=True)(print)
        self.assertNotIn("get_retained", await self.reconnect())
        self.assertIn("get_retained", await accept(self.peer))

    async def resume_with_retained(self, resume: bool | None) -> Any:
        got: list[int] = []
        self.service.subscribe("com.t", retained=True, resume=resume)(got.append)
        await self.reconnect()
        self.peer.send(EVENT, 5, 1, {"_position": "a"}, [1])
        await self.until(lambda: got)
        return await self.reconnect()

    async def test_default_asks_for_all_retained_events_in_each_session(self) -> None:
        self.assertIs((await self.resume_with_retained(None)).get("_all_retained"), True)

    async def test_true_asks_only_for_the_retained_events_that_the_history_lacks(self) -> None:
        self.assertNotIn("_all_retained", await self.resume_with_retained(True))

    async def test_handler_of_autobahn_gets_no_notice(self) -> None:
        got: list[object] = []
        self.service.subscribe("com.t")(lambda *_: None)
        await self.reconnect()
        session: Any = self.service.session
        subscribing = session.subscribe(lambda *args: got.append(args), "com.t")
        await accept(self.peer)
        await soon(subscribing)
        self.peer.send(EVENT, 5, 1, {"_position": "a", "_notice": "start"})
        self.peer.send(EVENT, 5, 2, {"_position": "b"}, [1])
        await self.until(lambda: got)
        self.assertEqual(got, [(1,)])

    async def test_leaving_and_returning_within_a_round_trip_keeps_the_order_and_the_position(self) -> None:
        await self.join()
        await soon(self.service.ready())
        left = self.service.subscribe("com.t")
        left(print)
        first = await self.peer.expect(SUBSCRIBE)
        left.unsubscribe()
        self.service.subscribe("com.t")(print)
        self.service.publish_nowait("com.other")
        second = await self.peer.expect(SUBSCRIBE)
        self.peer.send(SUBSCRIBED, first[1], 5)
        self.peer.send(EVENT, 5, 1, {"_position": "a", "_notice": "start"})
        self.peer.send(SUBSCRIBED, second[1], 5)
        await soon(self.service.ready())
        self.assertEqual((await self.reconnect())["_position"], "a")


class StepsTest(RouterTest):
    @unittest.skipIf(sys.version_info < (3, 11), "needs Task.cancelling")
    async def test_step_that_awaits_a_canceled_task_does_not_end_the_later_ones(self) -> None:
        async def end_heartbeat() -> None:
            heartbeat = asyncio.create_task(asyncio.sleep(60))
            heartbeat.cancel()
            await heartbeat

        online: list[bool] = []
        self.service.on_session(end_heartbeat)
        self.service.on_session(lambda: online.append(True))
        await self.join()
        await self.until(lambda: online)

    async def test_each_run_of_a_step_replaces_its_own_subscriptions(self) -> None:
        got: list[str] = []
        handles: list[Subscription] = []

        def subscribe(name: str) -> None:
            async def hear() -> None:
                got.append(name)

            handles.append(self.service.subscribe("com.t"))
            handles[-1](hear)

        async def twice() -> None:
            subscribe(f"first {len(handles)}")
            subscribe(f"second {len(handles)}")

        subscribe("outside")
        self.service.on_session(twice)
        self.service.on_session(lambda: subscribe(f"thread {len(handles)}"))
        await accept(await self.join())
        await self.until(lambda: len(handles) == 4)
        self.peer.drop()
        await accept(await self.join())
        await self.until(lambda: len(handles) == 7)
        await soon(self.service.ready())
        for _ in range(2):
            self.peer.send(EVENT, 5, 1, {})
            await self.until(lambda: "thread 6" in got)
            self.assertEqual(sorted(got), ["first 4", "outside", "second 5", "thread 6"])
            got.clear()
            for replaced in handles[1:4]:
                replaced.unsubscribe()
        self.assertTrue(self.peer.inbox.empty())

    async def test_only_the_setup_replaces_handlers_after_its_step_has_returned(self) -> None:
        got: list[str] = []
        runs: list[tuple[Setup, contextvars.Context]] = []

        @self.service.on_session
        async def step(setup: Setup) -> None:
            runs.append((setup, contextvars.copy_context()))

        self.service.subscribe("com.t")(lambda: got.append("outside"))
        for session in range(3):
            if session:
                self.peer.drop()
            await accept(await self.join())
            await self.until(lambda session=session: len(runs) > session)  # type: ignore[misc]
        registrations = {}
        for run in 0, 2, 1:  # the third run overtakes the second one
            setup, context = runs[run]
            setup.subscribe("com.t")(functools.partial(got.append, f"setup {run}"))
            registrations[run] = setup.register("com.p", functools.partial(int, run))
            context.run(self.service.subscribe, "com.t")(functools.partial(got.append, f"context {run}"))
        await self.peer.accept_registration()
        await soon(registrations[2].ready())
        self.peer.send(EVENT, 5, 1, {})
        self.peer.send(INVOCATION, 1, 1, {})
        self.assertEqual((await self.peer.expect(YIELD))[3], [2])
        await self.until(lambda: len(got) >= 5)
        self.assertEqual(sorted(got), ["context 0", "context 1", "context 2", "outside", "setup 2"])

    async def test_step_without_a_required_parameter_gets_no_setup(self) -> None:
        got: list[object] = []
        self.service.on_session(lambda page=1: got.append(page))
        self.service.on_session(functools.wraps(got.append)(lambda *args: got.append(args)))
        await self.join()
        await self.until(lambda: got == [1, ()])

    async def test_successor_takes_over_the_queue(self) -> None:
        got: list[tuple[int, int]] = []
        runs = 0
        proceed = asyncio.Event()

        @self.service.on_session
        async def step() -> None:
            nonlocal runs
            runs += 1
            run = runs

            @self.service.subscribe("com.t")
            async def hear(number: int) -> None:
                got.append((run, number))
                await proceed.wait()

        await accept(await self.join())
        for number in range(3):
            self.peer.send(EVENT, 5, 1, {}, [number])
        await self.until(lambda: got)
        self.peer.sendClose()
        await accept(await self.join())
        await self.until(lambda: runs == 2)
        proceed.set()
        await self.until(lambda: len(got) == 3)
        self.assertEqual(got, [(1, 0), (2, 1), (2, 2)])

    async def test_retry_and_later_session_replace_a_registration_without_unregistering(self) -> None:
        runs: list[int] = []

        @self.service.on_session
        async def step() -> None:
            run = len(runs)
            self.service.register("com.p", lambda: run)
            runs.append(run)
            if run == 0:
                raise OSError("the first attempt fails")

        for want in 1, 2:
            await (await self.join()).accept_registration()
            await self.until(lambda want=want: want in runs)  # type: ignore[misc]
            self.peer.send(INVOCATION, 1, 1, {})
            self.assertEqual((await self.peer.expect(YIELD))[3], [want])
            with self.assertRaisesRegex(ValueError, "already has a handler"):
                self.service.register("com.p", print)
            self.peer.drop()

    async def test_call_of_an_unregistered_handler_counts_toward_concurrency(self) -> None:
        began: list[int] = []
        proceed = asyncio.Event()

        async def work(number: int) -> None:
            began.append(number)
            await proceed.wait()

        first = self.service.register("com.p", work, concurrency=1)
        peer = await self.join()
        await peer.accept_registration(1)
        peer.send(INVOCATION, 1, 1, {}, [1])
        await self.until(lambda: began)
        first.unregister()
        self.service.register("com.p", work, concurrency=1)
        peer.send(UNREGISTERED, (await peer.expect(UNREGISTER))[1])
        await peer.accept_registration(2)
        peer.send(INVOCATION, 2, 2, {}, [2])
        # The refusal of this request shows that the service has read the second call.
        probe = self.service.register("com.probe", print)
        peer.send(ERROR, REGISTER, (await peer.expect(REGISTER))[1], {}, "wamp.error.not_authorized")
        await asyncio.gather(probe.ready(), return_exceptions=True)
        probe.unregister()
        during = list(began)
        proceed.set()
        self.assertEqual([(await peer.expect(YIELD))[1] for _ in range(2)], [1, 2])
        self.assertEqual(during, [1])
