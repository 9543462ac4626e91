"""Tests that a value which another thread changes arrives as a value or fails. FIRST and SEEDS choose the values.

The values are encoded in a process of their own, because the fault is a crash.
"""

import collections
import dataclasses
import datetime
import enum
import importlib.util
import math
import random
import subprocess
import sys
import threading
import unittest
from typing import Any

from wamp_service._errors import PayloadError
from wamp_service._json import JSON

from .test_serializers import MSGPACK, VALUES, Row, received, without_native_libraries
from .test_values import FIRST, SEEDS


class State(enum.Enum):
    OPEN = "open"


@dataclasses.dataclass
class Point:
    x: int = 1


class Rows(list[Any]):
    pass


# Each item that a container holds, with the value that arrives. NaN must never arrive, and least of all as None.
ITEMS: list[tuple[Any, Any]] = [
    (7, 7),
    (State.OPEN, "open"),
    (Point(), {"x": 1}),
    (b"a", b"a"),
    (datetime.date(2026, 1, 2), "2026-01-02"),
    (datetime.datetime(2026, 1, 2, 3, 4), "2026-01-02T03:04:00"),
]
# Functions that put a container into a value, each with the function that finds it in what arrives.
WRAPPERS: list[tuple[Any, Any]] = [
    (lambda shared: shared, lambda got: got),
    (lambda shared: {1: (shared,)}, lambda got: got["1"][0]),
    (lambda shared: Row(shared), lambda got: got["_id"]),
    (lambda shared: collections.OrderedDict(a=shared), lambda got: got["a"]),
]
if importlib.util.find_spec("pydantic"):
    import pydantic

    class Holder(pydantic.BaseModel):
        data: Any

    class OwnDump(Holder):
        _shared: Any = None

        def model_dump(self, **_: Any) -> dict[str, Any]:
            return {"data": self._shared}

    def with_own_dump(shared: Any) -> OwnDump:
        model = OwnDump(data=None)
        model._shared = shared
        return model

    WRAPPERS.append((lambda shared: Holder(data=shared), lambda got: got["data"]))
    WRAPPERS.append((with_own_dump, lambda got: got["data"]))


def check_while_changing(seed: int) -> None:
    rng = random.Random(seed)
    item, want = rng.choice(ITEMS)
    wrap, unwrap = rng.choice(WRAPPERS)
    shared = rng.choice([list, list, Rows, dict])()
    contents = [[item] * rng.randrange(1000) + rng.choice([[], [], [math.nan]]) for _ in range(4)]
    if isinstance(shared, dict):
        contents = [{str(index): each for index, each in enumerate(items)} for items in contents]  # type: ignore[misc]
    fill = shared.update if isinstance(shared, dict) else shared.extend
    done = threading.Event()

    def change() -> None:
        while not done.is_set():
            for items in contents:
                shared.clear()
                fill(items)
                done.wait(0.00001)

    fill(contents[0])
    changer = threading.Thread(target=change)
    changer.start()
    try:
        for codec in JSON, MSGPACK:
            try:
                got = unwrap(received(codec, wrap(shared)))
            except PayloadError:
                continue
            for each in got.values() if isinstance(got, dict) else got:
                assert each == want, f"{each!r} has arrived in {codec.name}"
    finally:
        done.set()
        changer.join()


def check_fixed_values() -> None:
    # At each level, a key that is no string follows the nested entry. That must not double the work.
    nested: Any = None
    with_text_keys: Any = None
    for _ in range(50):
        nested = {"next": nested, 1: 0.5}
        with_text_keys = {"next": with_text_keys, "1": 0.5}
    for codec in JSON, MSGPACK:
        for sent, want in [*VALUES, (nested, with_text_keys)]:
            assert repr(received(codec, sent)) == repr(want), f"{sent!r} has changed in {codec.name}"


def main() -> None:
    check_fixed_values()
    threading.Thread(target=threading.Event().wait, daemon=True).start()
    check_fixed_values()
    sys.setswitchinterval(0.00001)
    for seed in range(FIRST, FIRST + SEEDS):
        print(f"FIRST={seed} SEEDS=1", flush=True)
        check_while_changing(seed)
        if seed % 4 == 0:
            with without_native_libraries():
                check_while_changing(seed)


class SharedValuesTest(unittest.TestCase):
    def test_generated_values_that_a_thread_changes(self) -> None:
        command = [sys.executable, "-B", "-X", "dev", "-c", f"import {__name__} as test; test.main()"]
        ended = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertEqual(ended.returncode, 0, f"{ended.stdout.splitlines()[-1:]}: {ended.stderr}")
