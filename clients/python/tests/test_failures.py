"""Tests what a caller learns of a handler's errors, and that no handler runs without the hooks."""

import asyncio
import importlib.util
import re
import unittest
from collections.abc import Iterator
from typing import Annotated, Any

from wamp_service import ApplicationError, CallError, Incoming, Service
from wamp_service.testing import TestClient

from .router import ERROR, INVOCATION, PUBLISH, RouterTest, soon


def leak() -> None:
    raise OSError("password=hunter2")


class FailuresTest(RouterTest):
    async def serve(self, handler: Any) -> None:
        self.service.procedure("com.p")(handler)
        await self.join()
        await self.peer.accept_registration()

    async def expect_reference(self, *invocation: Any, registration: int = 1) -> list[Any]:
        """Invokes a handler that fails, and returns the ERROR's fields behind its text."""
        self.peer.send(INVOCATION, 1, registration, {}, *invocation)
        uri, [text], *rest = (await self.peer.expect(ERROR))[4:]
        self.assertEqual(uri, "wamp.error.runtime_error")
        found = re.fullmatch(r"the handler failed \((reference [0-9a-f]{12})\)", text)
        assert found, text
        [line] = [line for line in self.log if found[1] in line]
        self.assertIn("hunter2", line)
        return rest

    async def test_caller_gets_a_reference_to_the_log(self) -> None:
        def items() -> Iterator[None]:
            yield leak()  # type: ignore[func-returns-value]

        async def handler(kind: str) -> Any:
            errors = {
                "nested": CallError("wamp.error.timeout", ["hunter2"]),
                "bad URI": ApplicationError("no uri", "hunter2"),
                "canceled": asyncio.CancelledError("hunter2"),
                "plain": OSError("hunter2"),
            }
            if kind in errors:
                raise errors[kind]
            return items()

        await self.serve(handler)
        for kind in "plain", "plain", "stream", "bad URI", "canceled":
            self.assertEqual(await self.expect_reference([kind]), [])
        self.assertEqual(await self.expect_reference(["nested"]), [{"cause": "wamp.error.timeout"}])

    async def test_handler_that_loses_its_session_is_not_logged_as_failed(self) -> None:
        async def handler() -> None:
            await self.service.publish("com.t")

        await self.serve(handler)
        with self.assertLogs("wamp_service", "INFO") as logs:
            self.peer.send(INVOCATION, 1, 1, {})
            await self.peer.expect(PUBLISH)
            self.peer.drop()
            await self.until(lambda: any("the handler of com.p" in line for line in logs.output))
        [record] = [record for record in logs.records if "the handler of com.p" in record.getMessage()]
        self.assertIn("ended with its session", record.getMessage())
        self.assertIsNone(record.exc_info)

    async def test_caller_of_an_autobahn_handler_gets_a_reference_too(self) -> None:
        await self.serve(print)
        assert self.service.session
        registering = self.service.session.register(leak, "com.other")
        await self.peer.accept_registration(2)
        await soon(registering)
        await self.expect_reference(registration=2)

    @unittest.skipUnless(importlib.util.find_spec("pydantic"), "needs pydantic")
    async def test_error_of_a_serializer_stays_in_the_log(self) -> None:
        import pydantic

        class Report(pydantic.BaseModel):
            @pydantic.model_serializer
            def write(self) -> None:
                leak()

        await self.serve(lambda: [Report()])
        self.peer.send(INVOCATION, 1, 1, {})
        text = "the answer of com.p cannot be sent: result[0]: the value of type Report cannot be converted"
        self.assertEqual((await self.peer.expect(ERROR))[4:], ["wamp.error.invalid_payload", [text]])
        self.assertIn("hunter2", self.log[-1])

    @unittest.skipUnless(importlib.util.find_spec("pydantic"), "needs pydantic")
    async def test_message_of_a_validator_of_a_result_stays_in_the_log(self) -> None:
        import pydantic

        def refuse(value: str) -> str:
            raise ValueError(f"{value} is too short")

        def handler() -> list[Annotated[str, pydantic.AfterValidator(refuse)]]:
            return ["hunter2"]

        self.service = Service(self.address, validate_results=True)
        await self.serve(handler)
        self.peer.send(INVOCATION, 1, 1, {})
        text = "the answer of com.p cannot be sent: result.0: does not fit the annotation"
        self.assertEqual((await self.peer.expect(ERROR))[4:], ["wamp.error.invalid_payload", [text]])
        self.assertIn("hunter2", self.log[-1])

    async def test_test_client_shows_the_cause(self) -> None:
        self.service.procedure("com.p")(leak)
        async with TestClient(self.service) as client:
            with self.assertRaisesRegex(CallError, "runtime_error: OSError: password=hunter2"):
                await client.call("com.p")

    async def test_session_takes_no_handler_if_the_service_has_hooks(self) -> None:
        @self.service.use
        def check(_: Incoming) -> Iterator[None]:
            yield

        await self.serve(print)
        session: Any = self.service.session
        for add in session.register, session.subscribe:
            with self.assertRaisesRegex(RuntimeError, "would run without the hooks; use service.register"):
                add(print, "com.other")
