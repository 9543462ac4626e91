"""Arguments that a handler cannot take."""

from unittest import mock

from .router import INVOCATION, YIELD, RouterTest


class ArgumentsTest(RouterTest):
    @mock.patch("wamp_service._options._warned", set())
    async def test_encrypted_payload_is_logged_once(self) -> None:
        self.service.procedure("com.p")(lambda customer="all": customer)
        peer = await self.join()
        await peer.accept_registration()
        encrypted = [{"enc_algo": "cryptobox"}, "\0AQI="]
        for request, (rest, warnings) in enumerate([([{}], 0), (encrypted, 1), (encrypted, 1)], 1):
            peer.send(INVOCATION, request, 1, *rest)
            self.assertEqual((await peer.expect(YIELD))[3], ["all"])
            self.assertEqual(str(self.log).count("enc_algo"), warnings)
