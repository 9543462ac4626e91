"""Tests that Service.register hides no member of that name in a program's classes."""

import inspect
import unittest
from typing import Any
from unittest import mock

from wamp_service import Registration, Service


class Registry:
    def register(self, name: str) -> str:
        return f"welcome, {name}"


class OwnRegisterTest(unittest.TestCase):
    def test_mixin_after_service_keeps_its_method(self) -> None:
        class Gateway(Service, Registry):  # type: ignore[misc]
            pass

        gateway: Any = Gateway("ws://unused")
        self.assertEqual(gateway.register("ann"), "welcome, ann")
        self.assertIs(Gateway.register, Registry.register)
        self.assertIsInstance(Service.register(gateway, "com.d", print), Registration)

    def test_override_reaches_the_mixin_through_super(self) -> None:
        class Gateway(Service, Registry):
            def register(self, name: str) -> Any:  # type: ignore[override]
                return super().register(name.title())  # type: ignore[call-arg]

        self.assertEqual(Gateway("ws://unused").register("ann"), "welcome, Ann")

    def test_subclass_that_delegates_unknown_names_keeps_the_method_of_its_delegate(self) -> None:
        class Gateway(Service):
            delegate: object = Registry()

            def __getattr__(self, name: str) -> Any:
                return getattr(self.delegate, name)

        gateway: Any = Gateway("ws://unused")
        self.assertEqual(gateway.register("ann"), "welcome, ann")
        gateway.delegate = object()
        self.assertIsInstance(gateway.register("com.d", print), Registration)

    def test_subclass_keeps_its_attributes(self) -> None:
        class Gateway(Service):
            max_backoff = "own"

        gateway: Any = Gateway("ws://unused")
        gateway.register = {}
        self.assertEqual((gateway.register, gateway.max_backoff), ({}, "own"))

    def test_autospec_has_the_signature_of_a_method(self) -> None:
        fake = mock.create_autospec(Service, instance=True)
        fake.register("com.d", print)
        with self.assertRaises(TypeError):
            fake.register("com.d")
        service = Service("ws://unused")
        with mock.patch.object(Service, "register", autospec=True) as register:
            service.register("com.d", print)
        register.assert_called_once_with(service, "com.d", print)
        self.assertEqual(list(inspect.signature(service.register).parameters)[:2], ["uri", "handler"])
