import asyncio
import itertools
import sys
import threading
from collections.abc import Iterator
from typing import Any

from .router import (
    CALL,
    ERROR,
    EVENT,
    GOODBYE,
    INTERRUPT,
    INVOCATION,
    REGISTER,
    REGISTERED,
    RESULT,
    SUBSCRIBE,
    SUBSCRIBED,
    UNREGISTER,
    UNREGISTERED,
    YIELD,
    RouterTest,
    soon,
)


class HandlersTest(RouterTest):
    async def test_each_handler_has_the_term_of_its_own_call(self) -> None:
        both = threading.Barrier(2)

        @self.service.procedure("com.p")
        def handler() -> int:
            both.wait(60)
            return self.service.term

        peer = await self.join()
        await peer.accept_registration()
        peer.send(INVOCATION, 1, 1, {"_term": 11})
        peer.send(INVOCATION, 2, 1, {"_term": 12})
        answers = [await peer.expect(YIELD), await peer.expect(YIELD)]
        self.assertEqual({answer[1]: answer[3] for answer in answers}, {1: [11], 2: [12]})
        with self.assertRaisesRegex(RuntimeError, "only in"):
            _ = self.service.term

    async def test_errors(self) -> None:
        @self.service.procedure("com.p")
        def handler(kind: str) -> Any:
            if kind == "nested":
                return self.service.from_thread(self.service.call("com.q"))
            return next(iter([])) if kind == "stop" else {1, 2}

        peer = await self.join()
        await peer.accept_registration()
        for args, uri in [([], "invalid_argument"), (["stop"], "runtime_error"), (["set"], "invalid_payload")]:
            peer.send(INVOCATION, len(uri), 1, {}, args)
            self.assertEqual((await peer.expect(ERROR))[4], "wamp.error." + uri)
        peer.send(INVOCATION, 1, 1, {}, ["nested"])
        peer.send(ERROR, CALL, (await peer.expect(CALL))[1], {}, "wamp.error.canceled")
        error = await peer.expect(ERROR)
        self.assertEqual((error[4], error[6]), ("wamp.error.runtime_error", {"cause": "wamp.error.canceled"}))

    async def test_exit_and_an_error_without_a_text_fail_only_their_call(self) -> None:
        class UnprintableError(Exception):
            def __str__(self) -> str:
                raise ValueError("no text")

        @self.service.procedure("com.p")
        def handler(exits: bool) -> None:
            if exits:
                sys.exit(2)
            raise UnprintableError

        peer = await self.join()
        await peer.accept_registration()
        for request, exits in enumerate([True, False], 1):
            peer.send(INVOCATION, request, 1, {}, [exits])
            self.assertEqual((await peer.expect(ERROR))[4], "wamp.error.runtime_error")

    async def test_only_an_interrupt_is_answered_as_canceled(self) -> None:
        @self.service.procedure("com.p")
        async def handler(cancels: bool) -> None:
            pending = asyncio.get_running_loop().create_future()
            if cancels:
                pending.cancel()
            await pending

        peer = await self.join()
        await peer.accept_registration()
        peer.send(INVOCATION, 1, 1, {}, [False])
        peer.send(INTERRUPT, 1, {})
        self.assertEqual((await peer.expect(ERROR))[4], "wamp.error.canceled")
        self.assertNotIn("failed", "".join(self.log))
        peer.send(INVOCATION, 2, 1, {}, [True])
        self.assertEqual((await peer.expect(ERROR))[4], "wamp.error.runtime_error")
        self.assertIn("the handler of com.p failed", "".join(self.log))

    async def test_large_answer_fails_only_its_call(self) -> None:
        @self.service.procedure("com.p")
        def handler(size: int) -> Iterator[str]:
            yield "x" * size

        peer = await self.join()
        await peer.accept_registration()
        for request, progress in enumerate([False, True], 1):
            peer.send(INVOCATION, request, 1, {"receive_progress": progress}, [16 << 20])
            self.assertEqual((await peer.expect(ERROR))[4], "wamp.error.payload_size_exceeded")
        peer.send(INVOCATION, 3, 1, {}, [1])
        self.assertEqual((await peer.expect(YIELD))[3], [["x"]])

    async def test_concurrency_is_registered(self) -> None:
        with self.assertRaisesRegex(ValueError, "concurrency: 0"):
            self.service.procedure("com.p", concurrency=0)
        self.service.procedure("com.p", concurrency=3)(print)
        peer = await self.join()
        self.assertEqual((await peer.expect(REGISTER))[2]["concurrency"], 3)

    async def test_generator_streams_until_it_is_interrupted(self) -> None:
        closed = threading.Event()

        @self.service.procedure("com.p")
        def handler(limit: int | None) -> Iterator[int]:
            try:
                yield from itertools.islice(itertools.count(), limit)
            finally:
                closed.set()

        peer = await self.join()
        await peer.accept_registration()
        peer.send(INVOCATION, 1, 1, {}, [3])
        self.assertEqual((await peer.expect(YIELD))[3], [[0, 1, 2]])
        closed.clear()
        peer.send(INVOCATION, 2, 1, {"receive_progress": True}, [None])
        self.assertEqual((await peer.expect(YIELD))[2:], [{"progress": True}, [0]])
        peer.send(INTERRUPT, 2, {})
        await self.until(closed.is_set)

    async def test_refused_and_revoked_registrations_are_made_again(self) -> None:
        self.service.procedure("com.p")(lambda: 1)
        peer = await self.join()
        peer.send(ERROR, REGISTER, (await peer.expect(REGISTER))[1], {}, "wamp.error.procedure_already_exists")
        await peer.accept_registration()
        peer.send(UNREGISTERED, 0, {"registration": 1})
        await peer.accept_registration()
        peer.send(INVOCATION, 1, 1, {})
        await peer.expect(YIELD)
        self.assertIn("cannot register com.p", "".join(self.log))

    async def test_stop_answers_open_calls_before_goodbye(self) -> None:
        @self.service.procedure("com.p")
        async def handler() -> Any:
            await self.until(lambda: self.service.stopping)
            return await self.service.call("com.q")

        peer = await self.join()
        await peer.accept_registration()
        await soon(self.service.ready())
        stopping = asyncio.create_task(self.service.stop())
        unregister = await peer.expect(UNREGISTER)
        peer.send(INVOCATION, 1, 1, {})
        peer.send(UNREGISTERED, unregister[1])
        peer.send(RESULT, (await peer.expect(CALL))[1], {}, [7])
        self.assertEqual((await peer.expect(YIELD))[3], [7])
        await peer.expect(GOODBYE)
        peer.send(GOODBYE, {}, "wamp.close.goodbye_and_out")
        await soon(stopping)

    async def test_stop_undoes_a_registration_that_is_under_way(self) -> None:
        self.service.procedure("com.p")(lambda: 1)
        peer = await self.join()
        register = await peer.expect(REGISTER)
        stopping = asyncio.create_task(self.service.stop())
        await self.until(lambda: self.service.stopping)
        peer.send(REGISTERED, register[1], 1)
        await peer.expect(UNREGISTER)
        peer.drop()
        await soon(stopping)

    async def test_reconnect_without_a_position_is_a_gap(self) -> None:
        gap = threading.Event()
        self.service.subscribe("com.t", resume=True, on_gap=gap.set)(print)
        for _ in range(2):
            self.assertFalse(gap.is_set())
            peer = await self.join()
            peer.send(SUBSCRIBED, (await peer.expect(SUBSCRIBE))[1], 5)
            peer.send(GOODBYE, {}, "wamp.close.drained")
        await self.until(gap.is_set)

    async def test_events_arrive_in_order_and_resume_behind_the_last_one(self) -> None:
        got: list[object] = []

        @self.service.subscribe("com.t", resume="saved", on_gap=lambda: got.append("gap"))
        async def handler(delay: float, fun: bool = False) -> None:
            await asyncio.sleep(delay)
            got.append(self.service.event.position)
            if fun:
                raise ValueError("handler broke")

        peer = await self.join()
        subscribe = await peer.expect(SUBSCRIBE)
        self.assertEqual(subscribe[2]["_position"], "saved")
        peer.send(SUBSCRIBED, subscribe[1], 5)
        peer.send(EVENT, 5, 1, {"_position": "a"}, [0.05], {"fun": True})
        peer.send(EVENT, 5, 2, {"_position": "b", "_notice": "gap"})
        peer.send(EVENT, 5, 3, {"_position": "c"}, [0])
        peer.send(GOODBYE, {}, "wamp.close.drained")
        peer = await self.join()
        self.assertEqual((await peer.expect(SUBSCRIBE))[2]["_position"], "c")
        await self.until(lambda: len(got) == 3)
        self.assertEqual(got, ["a", "gap", "c"])
        self.assertIn("handler broke", "".join(self.log))

    async def test_autobahn_session_works_beside_the_package(self) -> None:
        peer = await self.join()
        await soon(self.service.ready())
        assert self.service.session
        call = self.service.session.call("com.p")
        peer.send(RESULT, (await peer.expect(CALL))[1], {}, [7])
        self.assertEqual(await soon(call), 7)

    async def test_mistakes_in_declarations(self) -> None:
        self.service.procedure("com.p")(print)
        with self.assertRaisesRegex(ValueError, "already has a handler"):
            self.service.procedure("com.p")(print)
        with self.assertRaisesRegex(ValueError, "not a URI"):
            self.service.procedure("com..p")
        await self.join()
        with self.assertRaisesRegex(RuntimeError, "before the Service is started"):
            self.service.job(print)
