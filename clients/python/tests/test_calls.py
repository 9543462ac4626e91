import asyncio
from typing import Any

from wamp_service import CallError

from .router import ABORT, CALL, CANCEL, ERROR, GOODBYE, PUBLISH, PUBLISHED, RESULT, RouterTest, soon

UNAVAILABLE = "wamp.error.unavailable"
MARK = {"refused_by_router": True}


class CallsTest(RouterTest):
    def call(self, **options: Any) -> "asyncio.Task[Any]":
        return asyncio.create_task(self.service.call("com.p", **{"timeout": 600, **options}))

    async def failure(self, call: "asyncio.Task[Any]") -> CallError:
        with self.assertRaises(CallError) as raised:
            await soon(call)
        return raised.exception

    async def test_default_timeout_outlasts_the_failover_of_a_frozen_callee(self) -> None:
        peer = await self.join()
        call = asyncio.create_task(self.service.call("com.p"))
        request = await peer.expect(CALL)
        self.assertGreater(request[2]["timeout"], 20_000)
        self.assertLessEqual(request[2]["timeout"], 30_000)
        peer.send(RESULT, request[1], {})
        await soon(call)

    async def test_which_errors_are_repeated(self) -> None:
        for marks, uri, kwargs, idempotent, repeated in [
            (True, UNAVAILABLE, MARK, False, True),
            (True, UNAVAILABLE, {}, False, False),
            (True, UNAVAILABLE, {}, True, False),
            (False, UNAVAILABLE, MARK, False, False),
            (False, UNAVAILABLE, {}, True, True),
            (True, "com.own", MARK, True, False),
            (True, "wamp.error.canceled", {}, False, False),
            (True, "wamp.error.canceled", {}, True, True),
            (True, "wamp.error.timeout", {}, True, False),
            (True, "wamp.error.session_lost", {}, True, False),
            (True, "wamp.close.drained", {}, True, False),
        ]:
            with self.subTest(marks=marks, uri=uri, kwargs=kwargs, idempotent=idempotent):
                peer = await self.join(x_marks_refusals=marks)
                call = self.call(idempotent=idempotent)
                first = await peer.expect(CALL)
                peer.send(ERROR, CALL, first[1], {}, uri, ["text"], kwargs)
                if repeated:
                    second = await peer.expect(CALL)
                    self.assertEqual(second[2]["transaction_hash"], first[2]["transaction_hash"])
                    peer.send(RESULT, second[1], {}, [7])
                    self.assertEqual(await soon(call), 7)
                else:
                    error = await self.failure(call)
                    self.assertEqual((error.error, error.not_executed), (uri, False))
                peer.drop()

    async def test_open_call_is_repeated_only_after_a_drain(self) -> None:
        peer = await self.join()
        call = self.call()
        await peer.expect(CALL)
        peer.send(GOODBYE, {}, "wamp.close.drained")
        peer = await self.join()
        await peer.expect(CALL)
        peer.send(GOODBYE, {}, "wamp.close.system_shutdown")
        error = await self.failure(call)
        self.assertEqual((error.error, error.not_executed), ("wamp.error.session_lost", False))

    async def test_result_that_arrives_with_goodbye_is_delivered(self) -> None:
        peer = await self.join()
        call = self.call()
        peer.send(RESULT, (await peer.expect(CALL))[1], {}, [7])
        peer.send(GOODBYE, {}, "wamp.close.drained")
        self.assertEqual(await soon(call), 7)

    async def test_refusal_after_a_lost_attempt_is_not_reported_as_not_executed(self) -> None:
        peer = await self.join()
        call = self.call(idempotent=True, timeout=1)
        uri = "wamp.error.canceled"
        while not call.done():
            await self.until(lambda: call.done() or not peer.inbox.empty())
            if not peer.inbox.empty():
                peer.send(ERROR, CALL, peer.inbox.get_nowait()[1], {}, uri, [], MARK)
                uri = UNAVAILABLE
        self.assertFalse((await self.failure(call)).not_executed)

    async def test_timeout_has_the_unit_of_the_router(self) -> None:
        for unit, most in [("s", 600), ("ms", 600_000)]:
            peer = await self.join(x_timeout_unit=unit)
            call = self.call()
            self.assertTrue(most / 2 < (await peer.expect(CALL))[2]["timeout"] <= most)
            peer.drop()
            await self.failure(call)

    async def test_late_result_after_a_timeout_is_ignored(self) -> None:
        peer = await self.join()
        await soon(self.service.ready())
        self.assertEqual((await self.failure(self.call(timeout=0.01))).error, "wamp.error.timeout")
        late = await peer.expect(CALL)
        await peer.expect(CANCEL)
        peer.send(RESULT, late[1], {}, [1])
        call = self.call(kwargs={"timeout": "mine"}, other=b"\x01")
        sent = await peer.expect(CALL)
        self.assertEqual(sent[5], {"timeout": "mine", "other": "\0AQ=="})
        peer.send(RESULT, sent[1], {}, [1, 2], {"callee": 3})
        result = await soon(call)
        self.assertEqual((result.results, result.kwresults), ((1, 2), {"callee": 3}))

    async def test_stream_is_not_repeated_after_its_first_item(self) -> None:
        peer = await self.join()
        items = self.service.stream("com.p", idempotent=True)
        first = asyncio.ensure_future(anext(items))
        request = (await peer.expect(CALL))[1]
        peer.send(RESULT, request, {"progress": True}, [1])
        peer.send(ERROR, CALL, request, {}, "wamp.error.canceled")
        self.assertEqual(await soon(first), 1)
        with self.assertRaises(CallError):
            await soon(anext(items))

    async def test_closing_a_stream_cancels_its_call(self) -> None:
        peer = await self.join()
        items = self.service.stream("com.p")
        first = asyncio.ensure_future(anext(items))
        peer.send(RESULT, (await peer.expect(CALL))[1], {"progress": True}, [1])
        await soon(first)
        await items.aclose()
        await peer.expect(CANCEL)

    async def test_refused_publication_raises(self) -> None:
        peer = await self.join()
        publishing = asyncio.create_task(self.service.publish("com.t", topic="a keyword like any other"))
        peer.send(ERROR, PUBLISH, (await peer.expect(PUBLISH))[1], {}, "wamp.error.not_authorized")
        self.assertEqual((await self.failure(publishing)).error, "wamp.error.not_authorized")

    async def test_publication_that_is_open_at_a_drain_may_have_been_delivered(self) -> None:
        peer = await self.join()
        publishing = asyncio.create_task(self.service.publish("com.t"))
        await peer.expect(PUBLISH)
        peer.send(GOODBYE, {}, "wamp.close.drained")
        error = await self.failure(publishing)
        self.assertEqual((error.error, error.not_executed), ("wamp.error.session_lost", False))

    async def test_publication_on_a_closing_connection_waits_for_the_next_session(self) -> None:
        await self.join()
        await soon(self.service.ready())
        assert self.service.session
        publishing = asyncio.create_task(self.service.publish("com.t"))
        self.service.session.disconnect()
        peer = await self.join()
        peer.send(PUBLISHED, (await peer.expect(PUBLISH))[1], 1)
        await soon(publishing)

    async def test_abort_ends_the_session_with_its_reason(self) -> None:
        peer = await self.join()
        call = self.call()
        await peer.expect(CALL)
        peer.send(ABORT, {"message": "limit is 1024"}, "wamp.error.protocol_violation")
        self.assertIn("wamp.error.protocol_violation: limit is 1024", str(await self.failure(call)))

    async def test_bad_arguments_fail_only_their_request(self) -> None:
        peer = await self.join()
        large = "x" * (16 << 20)
        for request in [self.call(large=large), asyncio.create_task(self.service.publish("com.t", large))]:
            error = await self.failure(request)
            self.assertEqual((error.error, error.not_executed), ("wamp.error.payload_size_exceeded", True))
        with self.assertRaisesRegex(TypeError, "kwargs.value: a value of type object cannot be sent"):
            await self.call(value=object())
        with self.assertRaisesRegex(TypeError, "transaction_hash: 7"):
            await self.call(transaction_hash=7)
        call = self.call()
        peer.send(RESULT, (await peer.expect(CALL))[1], {}, [7])
        self.assertEqual(await soon(call), 7)

    async def test_call_without_a_connection_was_not_executed(self) -> None:
        with self.assertRaisesRegex(RuntimeError, "not started"):
            await self.service.call("com.p")
        self.server.close()
        async with self.service:
            error = await self.failure(self.call(timeout=0.01))
        self.assertEqual((error.error, error.not_executed), ("wamp.error.not_connected", True))
