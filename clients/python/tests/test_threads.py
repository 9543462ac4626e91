"""Tests the package in programs with threads, and with more than one event loop."""

import asyncio
import importlib.util
import pickle
import sqlite3
import subprocess
import sys
import threading
import unittest
from collections.abc import Iterator
from typing import Any

from wamp_service import CallError, Lease, Service
from wamp_service._errors import SessionLostError

from .router import (
    CALL,
    CANCEL,
    GOODBYE,
    INVOCATION,
    PUBLISH,
    PUBLISHED,
    REGISTER,
    REGISTERED,
    RESULT,
    UNREGISTER,
    YIELD,
    RouterTest,
    soon,
)
from .test_jobs import LEASE, RELEASE, grant


def start_python(program: str) -> "asyncio.Task[subprocess.CompletedProcess[str]]":
    command = [sys.executable, "-B", "-c", program]
    return asyncio.create_task(asyncio.to_thread(subprocess.run, command, capture_output=True, text=True, timeout=120))


class ThreadsTest(RouterTest):
    async def test_handlers_that_wait_for_calls_leave_threads_for_their_callees(self) -> None:
        self.service = Service(self.address, redial_after=60, threads=2)

        @self.service.procedure("com.p")
        def outer(depth: int) -> Any:
            return self.service.sync.call("com.p" if depth else "com.q", 0, timeout=600)

        self.service.procedure("com.q")(lambda _: 7)
        peer = await self.join()
        await peer.accept_registration(1)
        await peer.accept_registration(2)
        for request in range(1, 6):
            peer.send(INVOCATION, request, 1, {}, [1])
        results: list[int] = []
        # Act as the router: forward each nested call as an invocation whose ID is the call's ID plus 100.
        while len(results) < 5:
            msg = await soon(peer.inbox.get())
            if msg[0] == CALL:
                peer.send(INVOCATION, 100 + msg[1], 1 if msg[3] == "com.p" else 2, msg[2], msg[4])
            elif msg[1] > 100:
                peer.send(RESULT, msg[1] - 100, {}, msg[3])
            else:
                results += msg[3]
        self.assertEqual(results, [7] * 5)

    async def test_no_more_handlers_run_than_there_are_threads(self) -> None:
        self.service = Service(self.address, redial_after=60, threads=1)
        self.service.procedure("com.p")(threading.get_ident)
        peer = await self.join()
        await peer.accept_registration()
        for request in range(1, 21):
            peer.send(INVOCATION, request, 1, {})
        self.assertEqual(len({(await peer.expect(YIELD))[3][0] for _ in range(20)}), 1)

    async def test_generator_keeps_its_thread(self) -> None:
        @self.service.procedure("com.p")
        def rows() -> Iterator[int]:
            return (row[0] for row in sqlite3.connect(":memory:").execute("values (1), (2), (3)"))

        peer = await self.join()
        await peer.accept_registration()
        for request in range(1, 11):
            peer.send(INVOCATION, request, 1, {})
        for _ in range(10):
            self.assertEqual((await peer.expect(YIELD))[3], [[1, 2, 3]])

    async def test_thread_that_a_handler_starts_is_no_daemon(self) -> None:
        self.service.procedure("com.p")(lambda: threading.Thread().daemon)
        peer = await self.join()
        await peer.accept_registration()
        peer.send(INVOCATION, 1, 1, {})
        self.assertEqual((await peer.expect(YIELD))[3], [False])

    async def test_exit_waits_for_the_threads_of_a_handler_and_not_for_idle_ones(self) -> None:
        program = f"""
import threading, wamp_service
service = wamp_service.Service({self.address!r}, redial_after=60, silence_timeout=600)
def mail():
    threading.main_thread().join()
    threading.Event().wait(0.1)
    print("sent")
service.procedure("com.p")(lambda: threading.Thread(target=mail).start())
service.sync.call("com.first", timeout=600)
"""
        running = start_python(program)
        peer = await self.welcome()
        first = {msg[0]: msg[1] for msg in [await soon(peer.inbox.get()), await soon(peer.inbox.get())]}
        peer.send(REGISTERED, first[REGISTER], 1)
        peer.send(INVOCATION, 1, 1, {})
        await peer.expect(YIELD)
        peer.send(RESULT, first[CALL], {})
        await peer.expect(UNREGISTER)
        peer.drop()
        self.assertEqual((await soon(running)).stdout, "sent\n")

    async def test_synchronous_job_sleeps_until_it_has_to_return(self) -> None:
        steps: list[bool] = []
        self.service.procedure("com.p")(print)

        @self.service.job
        def job(lease: Lease) -> None:
            self.service.from_thread(lease.sleep(0.001))
            steps.append(lease.finishing)
            lease.sleep(600)
            steps.append(lease.finishing)

        peer = await self.join()
        await peer.accept_registration()
        await grant(peer)
        await self.until(lambda: steps)
        await grant(peer, release=True)
        await peer.expect_call(LEASE)
        await peer.expect_call(RELEASE)
        self.assertEqual(steps, [False, True])

    async def test_requests_from_another_event_loop(self) -> None:
        async def elsewhere() -> list[Any]:
            await self.service.ready()
            await self.service.publish("com.t")
            items = self.service.stream("com.p")
            got = [await self.service.call("com.p"), await anext(items)]
            await items.aclose()
            return got

        peer = await self.join()
        result = asyncio.create_task(asyncio.to_thread(asyncio.run, elsewhere()))
        peer.send(PUBLISHED, (await peer.expect(PUBLISH))[1], 1)
        peer.send(RESULT, (await peer.expect(CALL))[1], {}, [1])
        peer.send(RESULT, (await peer.expect(CALL))[1], {"progress": True}, [2])
        await peer.expect(CANCEL)
        self.assertEqual(await soon(result), [1, 2])
        with self.assertRaisesRegex(RuntimeError, "use await"):
            self.service.sync.call("com.p")

    async def test_service_starts_again_in_another_event_loop(self) -> None:
        self.service.procedure("com.p")(print)

        async def use() -> Any:
            async with self.service:
                await self.service.ready()
                return await self.service.call("com.p")

        for result in 1, 2:
            using = asyncio.create_task(asyncio.to_thread(asyncio.run, use()))
            peer = await self.welcome()
            await peer.accept_registration()
            peer.send(RESULT, (await peer.expect(CALL))[1], {}, [result])
            await self.until(lambda: self.service.stopping)
            peer.drop()
            self.assertEqual(await soon(using), result)

    async def use_in_parent_and_child(self, setup: str) -> None:
        program = f"""
{setup}
import asyncio, os, time, wamp_service
service = wamp_service.Service({self.address!r}, redial_after=60, silence_timeout=600)
service.sync.call("com.first", timeout=600)
assert asyncio._get_running_loop() is None
assert asyncio.run(asyncio.sleep(0.01, "own loop")) == "own loop"
child = os.fork()
if child:
    assert os.waitpid(child, 0)[1] == 0
    service.sync.call("com.parent", timeout=600)
else:
    service.sync.call("com.child", timeout=600)
    assert service.instance.endswith(str(os.getpid()))
"""
        running = start_python(program)
        parent = await self.welcome()
        parent.send(RESULT, (await parent.expect_call("com.first"))[1], {})
        for peer, uri in [(await self.welcome(), "com.child"), (parent, "com.parent")]:
            peer.send(RESULT, (await peer.expect_call(uri))[1], {})
            await peer.expect(GOODBYE)
            peer.send(GOODBYE, {}, "wamp.close.goodbye_and_out")
        ended = await soon(running)
        self.assertEqual(ended.returncode, 0, ended.stderr)
        self.assertTrue(self.factory.peers.empty())

    async def test_blocking_calls_start_the_service_in_each_process_and_stop_it_at_exit(self) -> None:
        await self.use_in_parent_and_child("")

    async def test_blocking_calls_after_a_fork_without_hooks_as_in_uwsgi(self) -> None:
        await self.use_in_parent_and_child("import autobahn.asyncio.wamp, os; os.register_at_fork = lambda **_: None")

    @unittest.skipUnless(importlib.util.find_spec("gevent"), "gevent is not installed")
    async def test_blocking_calls_under_gevent(self) -> None:
        await self.use_in_parent_and_child("import gevent.monkey; gevent.monkey.patch_all()")

    @unittest.skipUnless(importlib.util.find_spec("eventlet"), "eventlet is not installed")
    async def test_blocking_calls_under_eventlet(self) -> None:
        await self.use_in_parent_and_child("import eventlet; eventlet.monkey_patch()")

    async def test_errors_survive_pickle(self) -> None:
        for error in CallError("com.e"), CallError("com.e", [1], {"a": 2}, True), SessionLostError("lost", True):
            copy = pickle.loads(pickle.dumps(error))
            self.assertEqual((type(copy), copy.args, vars(copy)), (type(error), error.args, vars(error)))
