import asyncio
import contextvars
import functools
import itertools
import threading
import unittest
from collections.abc import AsyncIterator, Iterator
from typing import Any

from wamp_service import ApplicationError, CallError, Incoming, Service
from wamp_service.testing import TestClient

from .router import soon

path: contextvars.ContextVar[str] = contextvars.ContextVar("path", default="")


def as_async(hook: Any) -> Any:
    """Converts a synchronous middleware hook into an equivalent async hook."""

    async def converted(call: Incoming) -> AsyncIterator[None]:
        steps = hook(call)
        for _ in steps:
            try:
                yield
            except BaseException as error:
                try:
                    steps.throw(error)
                except StopIteration:
                    return

    return converted


def as_plain(hook: Any) -> Any:
    return hook


class MiddlewareTest(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        asyncio.get_running_loop().set_debug(False)

    async def test_order_and_context_with_each_mixture_of_hooks_and_handlers(self) -> None:
        seen: list[str] = []

        def hook(name: str, _: Incoming) -> Iterator[None]:
            token = path.set(path.get() + name)
            yield
            seen.append(path.get())
            path.reset(token)

        def plain() -> None:
            seen.append(f"handler in {path.get()}")

        async def coroutine() -> None:
            plain()

        def stream() -> Iterator[int]:
            yield 1
            plain()

        async def async_stream() -> AsyncIterator[int]:
            yield 1
            plain()

        handlers: list[Any] = [plain, coroutine, lambda: coroutine(), stream, async_stream]
        for kinds in itertools.product([as_plain, as_async], repeat=3):
            service = Service(threads=1)
            for index, handler in enumerate(handlers):
                service.procedure(f"com.h{index}")(handler)
                service.subscribe(f"com.h{index}")(handler)
            for name, kind in zip("abc", kinds, strict=True):
                service.use(kind(functools.partial(hook, name)))
            seen.clear()
            async with TestClient(service) as client:
                for index in range(5):
                    await client.call(f"com.h{index}")
                for index in range(3):
                    await client.deliver(f"com.h{index}")
            self.assertEqual(seen, ["handler in abc", "abc", "ab", "a"] * 8, kinds)

    async def test_many_calls_use_no_more_threads_than_the_limit(self) -> None:
        service = Service(threads=3)
        local = threading.local()

        @service.use
        def hook(call: Incoming) -> Iterator[None]:
            local.number = call.args[0]
            yield
            self.assertEqual(local.number, call.args[0])

        service.procedure("com.p")(lambda _: [local.number, threading.get_ident()])
        async with TestClient(service) as client:
            results = await asyncio.gather(*(client.call("com.p", n, timeout=None) for n in range(300)))
        self.assertEqual([number for number, _ in results], list(range(300)))
        self.assertLessEqual(len({thread for _, thread in results}), 3)

    async def test_hooks_can_call_their_own_service_with_one_thread(self) -> None:
        service = Service(threads=1)
        answers = []

        @service.use
        def plain(call: Incoming) -> Iterator[None]:
            if call.uri == "com.outer":
                answers.append(service.sync.call("com.inner"))
            yield

        @service.use
        async def on_loop(call: Incoming) -> AsyncIterator[None]:
            if call.uri == "com.outer":
                answers.append(await service.call("com.inner"))
            yield

        service.procedure("com.", match="prefix")(lambda: 1)
        async with TestClient(service) as client:
            await client.call("com.outer")
        self.assertEqual(answers, [1, 1])

    async def test_errors(self) -> None:
        def refuses(_: Incoming) -> Iterator[None]:
            raise ApplicationError("com.refused")
            yield

        def replaces(_: Incoming) -> Iterator[None]:
            try:
                yield
            except ApplicationError:
                raise ApplicationError("com.replaced") from None

        def swallows(_: Incoming) -> Iterator[None]:
            try:
                yield
            except ApplicationError:
                return

        def fails_to_commit(_: Incoming) -> Iterator[None]:
            yield
            raise ApplicationError("com.conflict")

        def yields(times: int, _: Incoming) -> Iterator[None]:
            yield from [None] * times

        def handler(fails: bool) -> None:
            if fails:
                raise ApplicationError("com.own")

        cases = [
            (refuses, True, "com.refused"),
            (replaces, True, "com.replaced"),
            (swallows, True, "com.own"),
            (fails_to_commit, False, "com.conflict"),
            (functools.partial(yields, 0), False, "without yielding"),
            (functools.partial(yields, 2), False, "yielded twice"),
        ]
        with self.assertLogs("wamp_service"):
            for kind, (hook, fails, want) in itertools.product([as_plain, as_async], cases):
                service = Service()
                service.use(kind(hook))
                service.procedure("com.p")(handler)
                async with TestClient(service) as client:
                    with self.assertRaisesRegex(CallError, want):
                        await client.call("com.p", fails)

    async def test_canceled_call_ends_its_hook_in_the_thread(self) -> None:
        service = Service()
        loop = asyncio.get_running_loop()
        began = asyncio.Event()
        threads = []

        def wait_if(wanted: bool) -> None:
            if wanted:
                loop.call_soon_threadsafe(began.set)
            while wanted and not service.invocation.canceled:
                threading.Event().wait(0.001)

        @service.use
        def hook(call: Incoming) -> Iterator[None]:
            thread = threading.get_ident()
            wait_if(call.args == ["hook"])
            try:
                yield
            except asyncio.CancelledError:
                threads.append(thread == threading.get_ident())

        @service.procedure("com.p")
        def handler(where: str) -> Iterator[None]:
            wait_if(where == "handler")
            return (item for item in map(wait_if, [True, True]))

        async with TestClient(service) as client:
            for where in "hook", "handler", "stream":
                began.clear()
                call = asyncio.create_task(client.call("com.p", where))
                await soon(began.wait())
                call.cancel()
        self.assertEqual(threads, [True] * 3)

    async def test_hook_sees_the_sender_and_can_skip_an_event(self) -> None:
        service = Service()
        seen = []
        handled: list[int] = []

        @service.use
        async def hook(call: Incoming) -> AsyncIterator[None]:
            seen.append((call.kind, call.uri, call.args, call.kwargs, call.authid, call.authrole, call.attributes))
            if call.kind == "call":
                yield

        service.procedure("com.own.", match="prefix")(lambda *_, **__: service.sync.call("com.other"))
        service.subscribe("com.", match="prefix")(handled.append)
        async with TestClient(service) as client:
            client.stand_in("com.other", lambda: 1)
            client.log_in("ann", "user", {"tenant": "acme"})
            await client.call("com.own.p", 1, b=2)
            await client.deliver("com.t", 3)
            with self.assertRaisesRegex(RuntimeError, "before the Service is started"):
                service.use(hook)
        ann = ("ann", "user", {"tenant": "acme"})
        self.assertEqual(seen, [("call", "com.own.p", [1], {"b": 2}, *ann), ("event", "com.t", [3], {}, *ann)])
        self.assertEqual(handled, [])
        with self.assertRaisesRegex(TypeError, "not a generator function"):
            service.use(lambda _: iter([None]))
