import os
import unittest
from unittest import mock

from wamp_service import Service
from wamp_service._backoff import attempt_order


class SettingsTest(unittest.TestCase):
    def test_bad_variable_is_named(self) -> None:
        for name, value in [
            ("WAMP_ADDRESS", "localhost:8080"),
            ("WAMP_ADDRESS", "ws://localhost:port"),
            ("WAMP_ADDRESS", " , "),
            ("WAMP_SILENCE_TIMEOUT", "2s"),
            ("WAMP_SILENCE_TIMEOUT", "nan"),
            ("WAMP_REDIAL_AFTER", "0"),
            ("WAMP_AUTHMETHOD", "magic"),
            ("WAMP_AUTHMETHOD", "wampcra"),
            ("WAMP_SECRET_FILE", __file__),
            ("WAMP_TICKET_FILE", "/nonexistent"),
            ("WAMP_CA_FILE", __file__),
            ("WAMP_CERT_FILE", __file__),
        ]:
            environment = mock.patch.dict(os.environ, {name: value}, clear=True)
            with self.subTest(name=name, value=value), environment, self.assertRaisesRegex(ValueError, name):
                Service()

    def test_arguments_win_and_empty_variables_are_unset(self) -> None:
        with mock.patch.dict(os.environ, {"WAMP_ADDRESS": "bad", "INSTANCE": "one", "WAMP_CA_FILE": ""}, clear=True):
            self.assertEqual(Service("ws://a ws://b").instance, "one")
            self.assertEqual(Service(["ws://a"], instance="two").instance, "two")

    def test_lost_router_is_tried_last(self) -> None:
        self.assertEqual(attempt_order(["a", "b", "c"], False, None), ["a", "b", "c"])
        self.assertEqual(attempt_order(["a", "b", "c"], False, "a"), ["b", "c", "a"])
        orders = {"".join(attempt_order(["a", "b", "c"], True, "b")) for _ in range(100)}
        self.assertEqual(orders, {"acb", "cab"})

    @mock.patch.dict(os.environ, {"WAMP_AUTHID": "ann"}, clear=True)
    def test_authid_without_a_ticket_or_method_is_logged(self) -> None:
        with self.assertLogs("wamp_service", "WARNING") as logged:
            Service()
        self.assertIn("joining anonymously: the authid 'ann' has no ticket", logged.output[0])
        with self.assertNoLogs("wamp_service"):
            Service(authmethod="anonymous")
            Service(authmethod="tls")
            Service(ticket_file=__file__)
            Service(token=str)
            del os.environ["WAMP_AUTHID"]
            Service()
