"""Tests the procedures that a program adds and removes with Service.register."""

import asyncio
import gc
import random
import unittest
import weakref
from collections.abc import AsyncIterator, Iterator
from typing import Any
from unittest import mock

from wamp_service import ApplicationError, CallError, Incoming, Registration, Service
from wamp_service.testing import TestClient

from .router import (
    CALL,
    ERROR,
    EVENT,
    GOODBYE,
    INVOCATION,
    PUBLISH,
    PUBLISHED,
    REGISTER,
    REGISTERED,
    RESULT,
    UNREGISTER,
    UNREGISTERED,
    YIELD,
    RouterTest,
    soon,
)

TAKEN = "wamp.error.procedure_already_exists"
RETRY_PAUSE = 0.001


class RegisterTest(RouterTest):
    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        patch = mock.patch("wamp_service._registrations._RETRY_PAUSE", RETRY_PAUSE)
        patch.start()
        self.addCleanup(patch.stop)

    async def connect(self) -> None:
        await self.join()
        await soon(self.service.ready())

    async def add(self, uri: str, handler: Any, number: int = 5) -> Registration:
        registration = self.service.register(uri, handler)
        await self.peer.accept_registration(number)
        await soon(registration.ready())
        return registration

    async def invoke(self, number: int = 5, **details: Any) -> Any:
        self.peer.send(INVOCATION, 1, number, details)
        return (await self.peer.expect(YIELD))[3][0]

    async def expect_no_message(self) -> None:
        """Makes a round trip, and fails if the service sends anything else first."""
        calling = asyncio.create_task(self.service.call("com.probe"))
        self.peer.send(RESULT, (await self.peer.expect(CALL))[1], {})
        await soon(calling)

    async def expect_no_retry(self) -> None:
        """Fails if the service repeats a request that the router has just refused."""
        await self.expect_no_message()  # the service has read the refusal, and begun any pause
        await asyncio.sleep(2 * RETRY_PAUSE)  # timers run in order, so that pause ends first
        await self.expect_no_message()

    async def test_only_a_procedure_without_a_policy_asks_for_the_declared_one(self) -> None:
        await self.connect()
        self.service.register("com.unnamed", print)
        self.service.register("com.named", print, invoke="single")
        self.assertEqual((await self.peer.expect(REGISTER))[2:], [{"x_invoke_as_declared": True}, "com.unnamed"])
        self.assertEqual((await self.peer.expect(REGISTER))[2:], [{"invoke": "single"}, "com.named"])

    async def test_register_with_its_options_precedes_the_next_call(self) -> None:
        async def program() -> None:
            self.service.register("com.d.", print, match="prefix", invoke="last", concurrency=2)
            await self.service.call("com.d.x")

        await self.connect()
        running = asyncio.create_task(program())
        options = {"match": "prefix", "invoke": "last", "concurrency": 2}
        self.assertEqual((await self.peer.expect(REGISTER))[2:], [options, "com.d."])
        self.peer.send(RESULT, (await self.peer.expect(CALL))[1], {})
        await soon(running)

    async def test_mistakes_are_errors_at_the_call(self) -> None:
        self.service.procedure("com.declared")(print)
        self.service.register("com.added", print)
        mistakes: list[tuple[str, dict[str, Any], str]] = [
            ("com..d", {}, "not a URI"),
            ("com.d", {"match": "glob"}, "match"),
            ("com.d", {"invoke": "all"}, "invoke"),
            ("com.d", {"concurrency": 0}, "concurrency"),
            ("com.declared", {}, "already has a handler"),
            ("com.added", {}, "already has a handler"),
        ]
        for uri, options, text in mistakes:
            with self.subTest(uri=uri, options=options), self.assertRaisesRegex(ValueError, text):
                self.service.register(uri, print, **options)
        with self.assertRaisesRegex(ValueError, "already has a handler"):
            self.service.procedure("com.added")(print)
        with self.assertRaisesRegex(TypeError, "not a function"):
            self.service.register("com.d", None)  # type: ignore[arg-type]

    async def test_ready_waits_for_the_start(self) -> None:
        waiting = asyncio.create_task(self.service.register("com.d", print).ready())
        await asyncio.sleep(0)
        await self.connect()
        self.assertFalse(waiting.done())
        await self.peer.accept_registration()
        await soon(waiting)

    async def test_unregister_and_stop_end_a_wait_for_the_start(self) -> None:
        removed = self.service.register("com.removed", print)
        first = asyncio.create_task(removed.ready())
        second = asyncio.create_task(self.service.register("com.kept", print).ready())
        await asyncio.sleep(0)
        removed.unregister()
        with self.assertRaisesRegex(CallError, "canceled.*was unregistered"):
            await soon(first)
        await self.service.stop()
        with self.assertRaisesRegex(CallError, "canceled.*has stopped"):
            await soon(second)

    async def test_new_session_registers_the_remaining_procedures_before_on_session(self) -> None:
        @self.service.on_session
        async def announce() -> None:
            await self.service.publish("com.online")

        await self.connect()
        self.peer.send(PUBLISHED, (await self.peer.expect(PUBLISH))[1], 1)
        removed = await self.add("com.removed", print, 4)
        kept = await self.add("com.kept", lambda: "kept")
        self.peer.drop()
        await self.until(lambda: not self.service.session)
        removed.unregister()
        waiting = asyncio.create_task(kept.ready())
        await self.connect()
        _, request, _, uri = await self.peer.expect(REGISTER)
        self.assertEqual(uri, "com.kept")
        await self.expect_no_message()
        self.assertFalse(waiting.done())
        self.peer.send(REGISTERED, request, 6)
        await self.peer.expect(PUBLISH)
        await soon(waiting)
        self.assertEqual(await self.invoke(6), "kept")

    async def test_new_session_registers_declared_procedures_first(self) -> None:
        self.service.procedure("com.declared")(lambda: "declared")
        self.service.register("com.added", print)
        await self.join()
        first, second = [await self.peer.expect(REGISTER) for _ in range(2)]
        self.assertEqual([first[3], second[3]], ["com.declared", "com.added"])
        self.peer.send(REGISTERED, first[1], 5)
        await soon(self.service.ready())
        self.assertEqual(await self.invoke(), "declared")
        await self.expect_no_message()

    async def test_call_at_the_start_follows_only_64_procedures(self) -> None:
        for i in range(100):
            self.service.register(f"com.p{i}", print)
        await self.service.start()
        calling = asyncio.create_task(self.service.call("com.p"))
        self.addCleanup(calling.cancel)
        await self.welcome()
        for kind in [*[REGISTER] * 64, CALL, *[REGISTER] * 36]:
            await self.peer.expect(kind)

    async def test_refusal_is_raised_logged_once_and_retried_and_delays_nothing(self) -> None:
        registration = self.service.register("com.d", print)
        await self.connect()
        for _ in range(3):
            self.peer.send(ERROR, REGISTER, (await self.peer.expect(REGISTER))[1], {}, TAKEN)
            with self.assertRaisesRegex(CallError, TAKEN):
                await soon(registration.ready())
        await self.peer.accept_registration()
        await self.expect_no_message()
        await soon(registration.ready())
        self.assertEqual(self.log, [f"cannot register com.d, and will try again: {TAKEN}"])

    async def test_unavailable_is_only_retried(self) -> None:
        await self.connect()
        waiting = asyncio.create_task(self.service.register("com.d", print).ready())
        self.peer.send(ERROR, REGISTER, (await self.peer.expect(REGISTER))[1], {}, "wamp.error.unavailable")
        await self.peer.accept_registration()
        await soon(waiting)
        self.assertEqual(self.log, [])

    async def test_unregister_ends_the_wait_and_the_retries(self) -> None:
        await self.connect()
        registration = self.service.register("com.d", print)
        waiting = asyncio.create_task(registration.ready())
        request = (await self.peer.expect(REGISTER))[1]
        registration.unregister()
        with self.assertRaisesRegex(CallError, "wamp.error.canceled"):
            await soon(waiting)
        self.peer.send(ERROR, REGISTER, request, {}, TAKEN)
        await self.expect_no_retry()

    async def test_unregister_during_the_pause_ends_the_retries(self) -> None:
        async def program() -> None:
            registration = self.service.register("com.d", print)
            with self.assertRaisesRegex(CallError, TAKEN):
                await registration.ready()
            registration.unregister()

        await self.connect()
        running = asyncio.create_task(program())
        self.peer.send(ERROR, REGISTER, (await self.peer.expect(REGISTER))[1], {}, TAKEN)
        await soon(running)
        await self.expect_no_retry()

    async def test_canceling_ready_changes_nothing(self) -> None:
        await self.connect()
        registration = self.service.register("com.d", lambda: "alive")
        waiting = asyncio.create_task(registration.ready())
        request = (await self.peer.expect(REGISTER))[1]
        waiting.cancel()
        self.peer.send(REGISTERED, request, 5)
        await soon(registration.ready())
        self.assertEqual(await self.invoke(), "alive")

    async def test_replacement_waits_for_unregistered_while_the_old_handler_answers(self) -> None:
        await self.connect()
        old = await self.add("com.d", lambda: "old")
        old.unregister()
        new = self.service.register("com.d", lambda: "new")
        old.unregister()  # must not remove the new handler
        request = (await self.peer.expect(UNREGISTER))[1]
        self.assertEqual(await self.invoke(), "old")
        self.peer.send(UNREGISTERED, request)
        await self.peer.accept_registration(5)
        await soon(new.ready())
        self.assertEqual(await self.invoke(), "new")

    async def test_handler_that_removes_itself_answers_and_is_released(self) -> None:
        def once() -> str:
            registrations.pop().unregister()
            return "bye"

        await self.connect()
        registrations = [await self.add("com.d", once)]
        handler = weakref.ref(once)
        del once
        self.peer.send(INVOCATION, 1, 5, {})
        self.peer.send(UNREGISTERED, (await self.peer.expect(UNREGISTER))[1])
        self.assertEqual((await self.peer.expect(YIELD))[3], ["bye"])
        await self.expect_no_message()
        gc.collect()
        self.assertIsNone(handler())

    async def test_failed_unregister_is_repeated(self) -> None:
        await self.connect()
        (await self.add("com.d", print)).unregister()
        for error in "wamp.error.unavailable", "wamp.error.no_such_registration":
            self.peer.send(ERROR, UNREGISTER, (await self.peer.expect(UNREGISTER))[1], {}, error)
        await self.add("com.d", lambda: "new")

    async def test_revoked_procedure_returns_while_the_service_stays_ready(self) -> None:
        await self.connect()
        await self.add("com.d", lambda: "back")
        self.peer.send(UNREGISTERED, 0, {"registration": 5})
        await self.peer.accept_registration(6)
        self.assertEqual(await self.invoke(6), "back")
        self.assertEqual(self.log, ["the router has removed the registration of com.d"])

    async def test_procedure_moves_and_ignores_a_late_answer_of_the_old_router(self) -> None:
        await self.connect()
        old = self.peer
        self.addCleanup(old.drop)
        old.send(EVENT, 1 << 53, 1, {"topic": "wamp.session.on_stop"})
        new = await self.welcome()
        old.send(RESULT, (await old.expect_call("wamp.session.prepare_move"))[1], {})
        move = await old.expect_call("wamp.session.move")
        registration = self.service.register("com.d", print)
        late = await old.expect(REGISTER)
        old.send(RESULT, move[1], {})
        await new.accept_registration(6)
        await soon(registration.ready())
        old.send(REGISTERED, late[1], 5)
        await self.expect_no_message()
        registration.unregister()
        self.assertEqual((await new.expect(UNREGISTER))[2], 6)

    async def test_stop_unregisters_and_finishes_calls_and_a_restart_registers_again(self) -> None:
        release = asyncio.Event()
        await self.connect()
        await self.add("com.d", release.wait)
        waiting = asyncio.create_task(self.service.register("com.open", print).ready())
        request = (await self.peer.expect(REGISTER))[1]
        self.peer.send(INVOCATION, 1, 5, {})
        stopping = asyncio.create_task(self.service.stop())
        self.peer.send(UNREGISTERED, (await self.peer.expect(UNREGISTER))[1])
        with self.assertRaisesRegex(CallError, "wamp.error.canceled"):
            await soon(waiting)
        self.peer.send(REGISTERED, request, 6)
        self.peer.send(UNREGISTERED, (await self.peer.expect(UNREGISTER))[1])
        release.set()
        await self.peer.expect(YIELD)
        await self.peer.expect(GOODBYE)
        self.peer.drop()
        await soon(stopping)

        await self.service.start()
        await self.welcome()
        self.assertEqual([(await self.peer.expect(REGISTER))[3] for _ in range(2)], ["com.d", "com.open"])

    async def test_call_with_a_term_causes_no_warning(self) -> None:
        await self.connect()
        await self.add("com.d", lambda: 1)
        await self.invoke(_term=3)
        self.assertEqual(self.log, [])

    async def test_router_has_exactly_the_procedures_after_random_changes_in_threads(self) -> None:
        registered: dict[int, str] = {}

        async def route() -> None:
            while True:
                kind, request, *rest = await self.peer.inbox.get()
                if kind == REGISTER:
                    self.assertNotIn(rest[1], registered.values())
                    registered[request] = rest[1]
                    self.peer.send(REGISTERED, request, request)
                else:
                    del registered[rest[0]]
                    self.peer.send(UNREGISTERED, request)

        def change(seed: int) -> set[str]:
            choices = random.Random(seed)
            added: dict[str, Registration] = {}
            for _ in range(200):
                uri = f"com.d{seed}.p{choices.randrange(5)}"
                if uri in added:
                    added.pop(uri).unregister()
                    continue
                added[uri] = self.service.register(uri, print)
                if choices.random() < 0.2:
                    self.service.from_thread(added[uri].ready())
            return set(added)

        await self.connect()
        routing = asyncio.create_task(route())
        self.addCleanup(routing.cancel)
        kept = await soon(asyncio.gather(*(asyncio.to_thread(change, seed) for seed in range(4))))
        await self.until(lambda: set(registered.values()) == set().union(*kept))
        self.assertFalse(routing.done())


class RegisterInTestClientTest(unittest.IsolatedAsyncioTestCase):
    async def test_added_procedure_has_hooks_and_streams_until_it_is_removed(self) -> None:
        service = Service("ws://unused")

        @service.use
        def only_ann(_: Incoming) -> Iterator[None]:
            if service.invocation.authid != "ann":
                raise ApplicationError("com.stranger")
            yield

        async def count() -> AsyncIterator[int]:
            yield 1
            yield 2

        async with TestClient(service) as client:
            registration = service.register("com.d", count)
            with self.assertRaisesRegex(CallError, "com.stranger"):
                await client.call("com.d")
            client.log_in("ann")
            self.assertEqual([item async for item in client.stream("com.d")], [1, 2])
            registration.unregister()
            with self.assertRaisesRegex(CallError, "no_such_procedure"):
                await client.call("com.d")

    async def test_simulated_term_causes_no_warning(self) -> None:
        service = Service("ws://unused")
        service.register("com.d", lambda: service.term)
        with self.assertNoLogs("wamp_service", "WARNING"):
            async with TestClient(service, term=7) as client:
                self.assertEqual(await client.call("com.d"), 7)
