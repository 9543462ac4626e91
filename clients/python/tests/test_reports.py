"""Tests that the package reports why a subscription, a handler or the program's exit is waiting."""

import asyncio
import subprocess
import sys
import threading
from unittest import mock

from wamp_service import Service

from .router import CALL, ERROR, INVOCATION, REGISTER, SUBSCRIBE, SUBSCRIBED, RouterTest, soon

DENIED = "wamp.error.not_authorized"
TIMER = """
import concurrent.futures, sys, threading, wamp_service
wamp_service._main._EXIT_WARNING_DELAY = 0
pool = concurrent.futures.ThreadPoolExecutor()
def refresh(): sys.stdin.read()
async def main():
    pool.submit(int)
    threading.Timer(0, refresh).start()
wamp_service.run(main=main)
"""


class ReportsTest(RouterTest):
    async def test_refused_subscription_is_reported_once_and_retried(self) -> None:
        told = []
        self.service.subscribe("com.t", on_refused=lambda error: told.append(error.error))(print)
        self.service.subscribe("com.t", on_refused=lambda _: 1 / 0)(print)
        peer = await self.join()
        ready = asyncio.create_task(self.service.ready())
        for uri in "wamp.error.unavailable", DENIED, DENIED:
            peer.send(ERROR, SUBSCRIBE, (await peer.expect(SUBSCRIBE))[1], {}, uri)
        request = await peer.expect(SUBSCRIBE)
        await self.until(lambda: told and "on_refused of com.t failed" in str(self.log))
        self.assertEqual((told, ready.done()), ([DENIED], False))
        peer.send(SUBSCRIBED, request[1], 1)
        await soon(ready)

        peer.drop()
        peer = await self.join()
        peer.send(ERROR, SUBSCRIBE, (await peer.expect(SUBSCRIBE))[1], {}, DENIED)
        await self.until(lambda: len(told) == 2)

    async def test_job_names_the_procedure_that_it_waits_for(self) -> None:
        self.service.procedure("com.p")(print)
        self.service.job(print)
        peer = await self.join()
        for _ in range(3):
            peer.send(ERROR, REGISTER, (await peer.expect(REGISTER))[1], {}, DENIED)
        self.assertEqual(self.log.count("no job runs until com.p is registered"), 1)

    async def test_job_without_a_declaration_logs_its_manifest_once(self) -> None:
        self.service.procedure("com.p", invoke="random")(print)
        self.service.procedure("com.other")(print)
        self.service.procedure("com.all.", match="prefix", invoke="random")(print)
        self.service.job(print)
        peer = await self.join()
        for registration in 1, 2, 3:
            await peer.accept_registration(registration)
        for _ in range(6):
            peer.send(ERROR, CALL, (await peer.expect(CALL))[1], {}, "wamp.error.invalid_argument")
        await peer.expect(CALL)
        [warning] = [line for line in self.log if "kind: WampService" in line]
        self.assertIn('\n  realm: "realm1"\n  invoke: random ', warning)
        entries = '  - {uri: "com.p", match: exact}\n  - {uri: "com.all.", match: prefix}'
        self.assertEqual(warning.split("  procedures:\n")[1], entries)

    async def test_job_whose_undeclared_procedure_is_refused_logs_its_manifest_once(self) -> None:
        self.service.procedure("com.p")(print)
        self.service.job(print)
        peer = await self.join()
        for _ in range(3):
            request = await peer.expect(REGISTER)
            peer.send(ERROR, REGISTER, request[1], {"x_no_lease": True}, "wamp.error.procedure_already_exists")
        [warning] = [line for line in self.log if "kind: WampService" in line]
        self.assertIn("\n  invoke: first ", warning)

    async def test_long_wait_for_a_thread_names_the_option(self) -> None:
        self.service = Service(self.address, threads=2, redial_after=60)
        release = threading.Event()
        self.service.procedure("com.p")(lambda: release.wait(60))
        peer = await self.join()
        await peer.accept_registration()
        with mock.patch("wamp_service._permits._LONG_WAIT", 0.02):
            for request in range(1, 20):
                peer.send(INVOCATION, request, 1, {})
            await self.until(lambda: "threads=2" in str(self.log))
            await asyncio.sleep(0.1)
        release.set()
        self.assertEqual(str(self.log).count("wait for a thread"), 1)

    async def test_threads_that_keep_the_process_alive_are_named(self) -> None:
        program = await asyncio.create_subprocess_exec(
            sys.executable, "-B", "-W", "ignore", "-c", TIMER, stdin=subprocess.PIPE, stderr=subprocess.PIPE
        )
        assert program.stderr and program.stdin
        try:
            self.assertIn(b"stopping: main has ended", await soon(program.stderr.readline()))
            self.assertRegex(await soon(program.stderr.readline()), rb"alive: Thread-\d+ \(Timer of refresh\); ")
        finally:
            program.stdin.close()
            await program.wait()
