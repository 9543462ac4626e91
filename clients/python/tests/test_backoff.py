"""Tests the pace of attempts to connect."""

import asyncio
import email.utils
import os
import time
import unittest
from unittest import mock

from wamp_service import Service
from wamp_service._backoff import Backoff

from .router import EVENT, GOODBYE, RouterTest, soon

HOUR = 3600


class BackoffTest(unittest.TestCase):
    """Simulates outages on a virtual clock."""

    def setUp(self) -> None:
        self.now = 0.0
        clock = mock.Mock(monotonic=lambda: self.now, time=lambda: 1e9 + self.now)
        patch = mock.patch("wamp_service._backoff.time", clock)
        patch.start()
        self.addCleanup(patch.stop)

    def attempts(self, addresses: str, limit: float | None, until: float, **headers: str) -> list[tuple[float, str]]:
        """Returns the time and address of each attempt. Each letter is an address, and headers has its Retry-After."""
        self.now = 0
        backoff = Backoff(list(addresses), False, limit)
        backoff.reset(None)
        attempts = []
        while self.now < until:
            address, delay = backoff.next_attempt(urgent=False)
            self.now += delay
            attempts.append((self.now, address))
            backoff.note_retry_after(address, headers.get(address, ""))
            self.now += backoff.pause(urgent=False)
        return attempts

    def test_limit_of_30_allows_at_most_25_attempts_in_five_minutes(self) -> None:
        for addresses in "a", "abc", "abcdefghijklmnopqrst":
            with self.subTest(addresses), mock.patch("random.uniform", min):
                late = [time for time, _ in self.attempts(addresses, 30, 420) if time >= 120]
                self.assertLessEqual(len(late), 25)

    def test_pauses_start_short_vary_and_grow_up_to_the_limit(self) -> None:
        times = [time for time, _ in self.attempts("a", 30, HOUR)]
        pauses = [round(times[i + 1] - times[i], 6) for i in range(len(times) - 1)]
        self.assertLessEqual(pauses[0], 0.05)
        self.assertTrue(25 < max(pauses) <= 30)
        self.assertGreater(len(set(pauses[-20:])), 10)

    def test_without_the_setting_pauses_stay_short_despite_retry_after(self) -> None:
        with mock.patch("random.uniform", max):
            times = [round(time, 2) for time, _ in self.attempts("a", None, 4, a="30")]
        self.assertEqual(times, [0, 0.05, 0.15, 0.35, 0.75, 1.55, 2.55, 3.55])

    def test_retry_after_is_honored_up_to_the_limit(self) -> None:
        for header, want in [
            ("20", 20),
            ("9" * 5000, 24),
            (email.utils.formatdate(1e9 + 12, usegmt=True), 12),
            ("Sun Sep  9 01:46:52 2001", 12),
            (email.utils.formatdate(0, usegmt=True), 0),
            ("-5", 0),
            ("soon", 0),
        ]:
            with self.subTest(header[:40]), mock.patch("random.uniform", min):
                self.assertAlmostEqual(self.attempts("a", 30, 1, a=header)[1][0], want, delta=0.06)

    def test_clients_with_the_same_retry_after_return_at_different_times_within_the_limit(self) -> None:
        for header, first, last in ("4", 4, 6), ("22", 22, 30), ("30", 24, 30), ("3600", 24, 30):
            returns = [self.attempts("a", 30, 1, a=header)[1][0] for _ in range(200)]
            with self.subTest(header):
                self.assertTrue(first <= min(returns) and max(returns) <= last)
                self.assertGreater(max(returns) - min(returns), (last - first) / 2)

    def test_retry_after_delays_only_its_address(self) -> None:
        attempts = self.attempts("ab", 30, 100, a="20")
        self.assertGreaterEqual([time for time, address in attempts if address == "a"][1], 20)
        self.assertLess([time for time, address in attempts if address == "b"][2], 1)

    def test_move_ignores_the_limit_and_retry_after(self) -> None:
        backoff = Backoff(["a"], True, 30)
        backoff.note_retry_after("a", "30")
        for _ in range(20):
            self.assertEqual(backoff.next_attempt(urgent=True), ("a", 0))
            self.assertLessEqual(backoff.pause(urgent=True), 1)


class SettingTest(unittest.TestCase):
    def test_option_wins_over_the_variable(self) -> None:
        with mock.patch.dict(os.environ, {"WAMP_MAX_BACKOFF": "0.5"}, clear=True):
            self.assertEqual(Service()._wamp_service.settings.max_backoff, 0.5)
            self.assertEqual(Service(max_backoff=7)._wamp_service.settings.max_backoff, 7)

    def test_bad_value_is_named(self) -> None:
        for value in "0", "-1", "30s", "inf":
            environment = mock.patch.dict(os.environ, {"WAMP_MAX_BACKOFF": value}, clear=True)
            with self.subTest(value), environment, self.assertRaisesRegex(ValueError, "WAMP_MAX_BACKOFF: .* seconds"):
                Service()
        with self.assertRaisesRegex(ValueError, "max_backoff: 0 is not"):
            Service(max_backoff=0)


class RetryAfterTest(RouterTest):
    async def test_refusing_address_is_left_alone_until_the_router_stops(self) -> None:
        refusals: asyncio.Queue[None] = asyncio.Queue()

        async def refuse(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            await reader.readuntil(b"\r\n\r\n")
            writer.write(b"HTTP/1.1 503 Busy\r\nRetry-After: %d\r\nContent-Length: 0\r\n\r\n" % HOUR)
            writer.close()
            refusals.put_nowait(None)

        gateway = await asyncio.start_server(refuse, "127.0.0.1", 0)
        self.addCleanup(gateway.close)
        addresses = [f"ws://127.0.0.1:{gateway.sockets[0].getsockname()[1]}", self.address]
        self.service = Service(addresses, spread=False, redial_after=60, max_backoff=HOUR)
        for _ in range(2):
            (await self.join()).send(GOODBYE, {}, "wamp.close.killed")
        await self.join()
        await soon(refusals.get())
        self.assertTrue(refusals.empty())

        self.peer.send(EVENT, 1 << 53, 1, {"topic": "wamp.session.on_stop"})
        await soon(refusals.get())

    async def test_only_a_session_that_outlasts_the_limit_resets_the_pauses(self) -> None:
        self.service = Service(self.address, redial_after=60, max_backoff=30)
        ahead = 0
        clock = mock.Mock(monotonic=lambda: time.monotonic() + ahead)
        with mock.patch("wamp_service._connection.time", clock):
            await self.join()
            for lasted, reason, pauses in (2, "killed", 1), (31, "killed", 0), (2, "system_shutdown", 0):
                await self.until(lambda: self.service.session)
                ahead += lasted
                with mock.patch.object(Backoff, "pause", return_value=0) as pause:
                    self.peer.send(GOODBYE, {}, f"wamp.close.{reason}")
                    await self.join()
                self.assertEqual(pause.call_count, pauses, (lasted, reason))

    async def test_stop_of_a_router_right_after_a_long_outage_causes_no_long_pause(self) -> None:
        self.service = Service(self.address, redial_after=60, max_backoff=HOUR)
        with mock.patch("wamp_service._backoff._FIRST_BACKOFF", HOUR):
            await self.join()
            await soon(self.service.ready())
        with mock.patch("wamp_service._backoff._DEFAULT_MAX_BACKOFF", 0.001):
            self.peer.send(GOODBYE, {}, "wamp.close.system_shutdown")
            await self.join()
