import datetime
from typing import Any

from wamp_service import Service

from .router import RouterTest


class AuthextraTest(RouterTest):
    async def test_hello_has_the_entries_of_the_program_beside_those_of_the_package(self) -> None:
        extra = {"built": datetime.date(2020, 1, 2), "instance": "other", "moves": False, "succeeds": 7}
        self.service = Service(self.address, instance="one", authextra=extra, redial_after=60)
        peer = await self.join()
        want = {"built": "2020-01-02", "instance": "one", "moves": True, "repeats_calls": True}
        self.assertEqual(peer.hello["authextra"], want)
        self.assertIn("instance, moves, succeeds", self.log[0])

    async def test_session_has_what_welcome_gave(self) -> None:
        extra = {"plan": "gold", "not base64": "\0A"}
        await self.join(authid="ann", authrole="member", authextra=extra)
        await self.until(lambda: self.service.session or self.log)
        session: Any = self.service.session
        self.assertEqual((session.authid, session.authrole, session.authextra), ("ann", "member", extra))

    def test_data_that_cannot_be_sent_is_refused_at_once(self) -> None:
        bad: Any
        for bad in "text", {"key": object()}:
            with self.assertRaisesRegex(ValueError, "^authextra: "):
                Service(self.address, authextra=bad)
