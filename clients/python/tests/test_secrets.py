"""Tests how the package handles secrets in addresses and files."""

import importlib.util
import tempfile
import traceback
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

from wamp_service import Service
from wamp_service._login import Login

from .router import ABORT, HELLO, RouterTest, soon


class PasswordTest(RouterTest):
    async def test_log_hides_the_password_of_an_address(self) -> None:
        address = self.address.replace("//", "//ann:ses@me@") + "/ws?instance=a:b@c"
        self.service = Service(address, redial_after=60)
        await self.service.start()
        self.peer = await soon(self.factory.peers.get())
        await self.peer.expect(HELLO)
        self.peer.send(ABORT, {}, "com.refused")
        await self.until(lambda: self.log)
        self.assertEqual(self.log[0], f"not connected: {address.replace('ses@me', 'xxxxx')}: com.refused")

    def test_error_hides_the_password_of_an_invalid_address(self) -> None:
        for start in "htp://ann:sesame", "ann:sesame", *(f"ws://ann:sesame{mark}sesame" for mark in "#/, "):
            with self.subTest(start), self.assertRaisesRegex(ValueError, r"'(\w+://)?ann:xxxxx@host' is not"):
                Service(f"{start}@host")


class MissingFileTest(unittest.TestCase):
    def test_secret_in_place_of_its_file_is_not_shown(self) -> None:
        secret = "sesame"
        cases: dict[str, dict[str, Any]] = {
            "WAMP_TICKET_FILE": {"ticket_file": secret},
            "WAMP_SECRET_FILE": {"secret_file": secret * 500, "authmethod": "wampcra"},
            "WAMP_KEY_FILE": {"cert_file": __file__, "key_file": secret},
        }
        for name, options in cases.items():
            with self.subTest(name):
                with self.assertRaisesRegex(ValueError, name) as caught:
                    Service(**options)
                self.assertNotIn(secret, "".join(traceback.format_exception(caught.exception)))


class EncodingTest(unittest.TestCase):
    @mock.patch("io.text_encoding", lambda encoding, *_: encoding or "cp1252")
    def test_secret_is_utf8_in_any_locale(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            file = Path(folder, "secret")
            for method, authid in ("ticket", "ann"), ("ticket", None), ("wampcra", "ann"):
                file.write_text("clé\n", "utf-8")
                self.assertEqual(Login(method, authid, str(file)).secret(), "clé")
                for encoding in "cp1252", "utf-16":
                    file.write_text("clé\n", encoding)
                    with self.subTest(encoding), self.assertRaisesRegex(ValueError, "is not UTF-8 text"):
                        Login(method, authid, str(file))


class ByteOrderMarkTest(unittest.TestCase):
    def read_marked(self, method: str, secret: str, authid: str | None = "ann") -> str | None:
        with tempfile.TemporaryDirectory() as folder:
            file = Path(folder, "secret")
            file.write_bytes(f"{secret}\r\n".encode("utf-8-sig"))
            return Login(method, authid, str(file)).secret()

    def test_mark_stays_in_a_token(self) -> None:
        for authid in "ann", None:
            self.assertEqual(self.read_marked("ticket", "eyJh.eyJz.a-_", authid), "\ufeffeyJh.eyJz.a-_")

    @unittest.skipUnless(importlib.util.find_spec("nacl"), "needs PyNaCl")
    def test_mark_is_no_part_of_a_key(self) -> None:
        self.assertEqual(self.read_marked("cryptosign", "ab" * 32), "ab" * 32)

    def test_mark_stays_in_a_password(self) -> None:
        for method in "ticket", "wampcra":
            self.assertEqual(self.read_marked(method, "open\r\nsesame"), "\ufeffopen\r\nsesame")
