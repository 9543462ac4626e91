"""Tests calls that are addressed to one worker or to all workers."""

import asyncio
import unittest
from typing import Any

from wamp_service import ApplicationError, CallError, CallOptions, Outcome, Service
from wamp_service.testing import TestClient

from .router import CALL, CANCEL, ERROR, RESULT, Peer, RouterTest, soon

FIND = "wamp.registration.find_callees"
REFUSED = {"refused_by_router": True}
WORKERS = [{"session": 11, "instance": "a"}, {"session": 12, "instance": ""}]
AT_A = CallOptions(instance="a")


async def list_workers(peer: Peer, workers: list[dict[str, Any]]) -> list[Any]:
    find = await peer.expect_call(FIND)
    peer.send(RESULT, find[1], {}, [workers])
    return find


class AddressedTest(RouterTest):
    async def failure(self, call: Any) -> tuple[str, bool]:
        with self.assertRaises(CallError) as caught:
            await soon(call)
        return caught.exception.error, caught.exception.not_executed

    async def test_instance_becomes_a_session_and_a_refusal_is_final(self) -> None:
        peer = await self.join(x_addressed_calls=True)
        call = asyncio.create_task(self.service.call("com.p", AT_A, instance="data", idempotent=True, timeout=600))
        self.assertEqual((await list_workers(peer, WORKERS[:1]))[4:], [["com.p"], {"instance": "a"}])
        sent = await peer.expect_call("com.p")
        self.assertEqual((sent[2]["x_callee"], sent[5]), (11, {"instance": "data"}))
        self.assertNotIn("instance", sent[2])
        peer.send(ERROR, CALL, sent[1], {}, "wamp.error.no_available_callee", [], REFUSED)
        self.assertEqual(await self.failure(call), ("wamp.error.no_available_callee", True))

    async def test_keyword_instance_is_data_without_a_warning(self) -> None:
        peer = await self.join(x_addressed_calls=True)
        call = asyncio.create_task(self.service.call("com.p", instance="a"))
        sent = await peer.expect_call("com.p")
        peer.send(RESULT, sent[1], {})
        await soon(call)
        self.assertEqual(sent[5], {"instance": "a"})
        self.assertEqual([line for line in self.log if "instance" in line and "data" in line], [])

    async def test_older_router_gets_no_addressed_call_also_after_a_reconnect(self) -> None:
        peer = await self.join(x_addressed_calls=True)
        call = asyncio.create_task(self.service.call("com.p", AT_A, idempotent=True, timeout=600))
        await list_workers(peer, WORKERS[:1])
        await peer.expect_call("com.p")
        peer.drop()
        older = await self.welcome()
        self.assertEqual(await self.failure(call), ("wamp.error.feature_not_supported", False))
        for refused in self.service.call("com.p", AT_A), self.service.call_all("com.p"):
            self.assertEqual(await self.failure(refused), ("wamp.error.feature_not_supported", True))
        self.assertTrue(older.inbox.empty())

    async def test_parts_have_their_own_hashes_and_end_together(self) -> None:
        peer = await self.join(x_addressed_calls=True)
        call = asyncio.create_task(self.service.call_all("com.p", transaction_hash="h", timeout=600))
        await list_workers(peer, WORKERS)
        parts = [await peer.expect_call("com.p") for _ in WORKERS]
        self.assertEqual([(p[2]["x_callee"], p[2]["transaction_hash"]) for p in parts], [(11, "h.11"), (12, "h.12")])
        call.cancel()
        self.assertEqual({(await peer.expect(CANCEL))[1] for _ in parts}, {part[1] for part in parts})

    async def test_time_of_the_list_counts_for_the_timeout(self) -> None:
        peer = await self.join(x_addressed_calls=True)
        call = asyncio.create_task(self.service.call_all("com.p", timeout=600))
        await asyncio.sleep(0)  # the task starts, and its timeout with it
        await asyncio.sleep(0.05)
        await list_workers(peer, WORKERS[:1])
        part = await peer.expect_call("com.p")
        self.assertLess(part[2]["timeout"], 599_960)
        peer.send(RESULT, part[1], {}, [5])
        self.assertEqual(await soon(call), [Outcome("a", 11, 5)])

    async def test_bad_instances(self) -> None:
        names: list[Any] = ["", 3]
        for name in names:
            with self.assertRaises(TypeError):
                CallOptions(instance=name)
        with self.assertRaises(TypeError):
            await self.service.call_all("com.p", AT_A)

    async def test_hash_leaves_room_for_the_largest_session(self) -> None:
        peer = await self.join(x_addressed_calls=True)
        for too_long in "h" * 240, "é" * 120:
            with self.assertRaisesRegex(ValueError, "has 240 bytes: call_all takes at most 239"):
                await self.service.call_all("com.p", transaction_hash=too_long)
        call = asyncio.create_task(self.service.call_all("com.p", transaction_hash="h" * 239, timeout=600))
        await list_workers(peer, [{"session": 2**53, "instance": "a"}])
        part = await peer.expect_call("com.p")
        self.assertEqual(len(part[2]["transaction_hash"]), 256)
        peer.send(RESULT, part[1], {})
        await soon(call)


class TestClientTest(unittest.IsolatedAsyncioTestCase):
    async def test_service_is_a_pool_of_one_and_stand_ins_have_names(self) -> None:
        service = Service("ws://unused", instance="own")
        service.procedure("com.own")(lambda: 1)

        def broken() -> None:
            raise ApplicationError("com.broken")

        async with TestClient(service) as client:
            self.assertEqual([(o.instance, o.result) for o in await client.call_all("com.own")], [("own", 1)])
            self.assertEqual(await client.call("com.own", CallOptions(instance="own")), 1)
            client.stand_in("com.pool", lambda: "replaced", instance="a")
            client.stand_in("com.pool", lambda: "A", instance="a")
            client.stand_in("com.pool", broken, instance="b")
            outcomes = await asyncio.to_thread(service.sync.call_all, "com.pool")
            got = [(o.instance, o.result, o.error and o.error.error) for o in outcomes]
            self.assertEqual(got, [("a", "A", None), ("b", None, "com.broken")])
            self.assertEqual(await service.call("com.pool", AT_A), "A")
            for call, error in (
                (client.call("com.own", AT_A), "wamp.error.no_available_callee"),
                (service.call_all("com.nobody"), "wamp.error.no_such_procedure"),
            ):
                with self.assertRaises(CallError) as caught:
                    await call
                self.assertEqual((caught.exception.error, caught.exception.not_executed), (error, True))
