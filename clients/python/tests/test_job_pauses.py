import asyncio
import math
import unittest
from unittest import mock

from wamp_service import Lease
from wamp_service._jobs import Job, Jobs


class JobPausesTest(unittest.IsolatedAsyncioTestCase):
    async def test_pause_of_a_slowly_failing_job_grows_enough_to_move_it(self) -> None:
        runs = [31, 31, 31, 29, 299, 301]
        now = 0

        async def failing(_: Lease) -> None:
            nonlocal now
            now += runs.pop(0)
            raise TimeoutError("no database")

        job = Job(failing)
        jobs = Jobs([job], [], "realm1", asyncio.Event(), mock.Mock())
        pauses = []
        with mock.patch("wamp_service._jobs.time", monotonic=lambda: now), self.assertLogs("wamp_service"):
            for _ in range(len(runs)):
                await jobs._run_job(job, Lease(1, math.inf))
                pauses.append(job.due - now)
        self.assertEqual(pauses, [0.5, 1, 2, 4, 2, 0.5])
