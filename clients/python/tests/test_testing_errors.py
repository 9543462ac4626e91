import unittest

from wamp_service import ApplicationError, CallError, Service
from wamp_service.testing import TestClient

MISSING = "wamp.error.no_such_procedure"


class MissingProcedureTest(unittest.IsolatedAsyncioTestCase):
    async def test_only_a_call_without_a_stand_in_was_not_executed(self) -> None:
        def fail() -> None:
            raise ApplicationError(MISSING)

        service = Service("ws://unused")
        async with TestClient(service) as client:
            client.stand_in("com.failing", fail)
            for uri, not_executed in ("com.missing", True), ("com.failing", False):
                with self.subTest(uri):
                    with self.assertRaises(CallError) as raised:
                        await service.call(uri)
                    self.assertEqual((raised.exception.error, raised.exception.not_executed), (MISSING, not_executed))
