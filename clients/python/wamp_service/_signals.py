"""Turns SIGINT and SIGTERM into a stop of the main program."""

import asyncio
import os
import signal
import time
from typing import Any

from ._tasks import log

# The seconds to wait for a signal after a KeyboardInterrupt. If none arrives, the program has raised the error itself.
_SIGNAL_TIMEOUT = 0.1
# Signals within this many seconds count as one, because a parent process may repeat the Ctrl-C that both have received.
_REPEAT_WINDOW = 0.2
_NUMBERS = (signal.SIGINT, signal.SIGTERM)


class Signals:
    """Sets stop at the first signal. A later signal ends the process, unless it arrives within _REPEAT_WINDOW."""

    def __init__(self) -> None:
        self.stop = asyncio.Event()
        self.received = 0  # the number of the first signal
        self.ignored: int | None = None  # the number of the latest signal that has counted as a repeat
        # The signal handlers in effect unless the program installs its own. None of them raises KeyboardInterrupt.
        self._own_handlers: list[Any] = []
        self._interrupt: KeyboardInterrupt | None = None  # the first KeyboardInterrupt that has ended a task
        self._signal_timed_out = False  # true if no signal has arrived in time to explain the KeyboardInterrupt
        self._loop: asyncio.AbstractEventLoop | None = None
        self._repeats_until = 0.0  # the monotonic time until which a signal counts as a repeat of the first
        self._process = os.getpid()

    def install(self) -> None:
        loop = asyncio.get_running_loop()
        self._loop = loop
        original = signal.getsignal(signal.SIGTERM)

        def on_signal(received: int, *_: object) -> None:
            if self.received:
                return
            self.received = received
            self._repeats_until = time.monotonic() + _REPEAT_WINDOW
            for number in _NUMBERS:
                signal.signal(number, self._on_later_signal)
            loop.call_soon_threadsafe(loop.call_later, _REPEAT_WINDOW, self._restore_default_actions)
            loop.call_soon_threadsafe(log.info, "stopping: received %s", signal.Signals(received).name)
            loop.call_soon_threadsafe(self.stop.set)

        for number in _NUMBERS:
            try:
                loop.add_signal_handler(number, on_signal, number)
            except NotImplementedError:  # Windows
                signal.signal(number, on_signal)
        self._own_handlers = [signal.getsignal(signal.SIGINT), self._on_later_signal, signal.SIG_DFL]
        if hasattr(os, "fork"):
            _prepare_for_forks(original, self._on_later_signal)

    def wait_for_repeats(self) -> None:
        """Ignores signals for the rest of _REPEAT_WINDOW. Closing the event loop has removed the handlers."""
        remaining = self._repeats_until - time.monotonic()
        if remaining <= 0:
            return
        previous = {number: signal.signal(number, self._on_later_signal) for number in _NUMBERS}
        try:
            time.sleep(remaining)
        finally:
            for number, handler in previous.items():
                signal.signal(number, handler)

    def on_interrupt(self, interrupt: KeyboardInterrupt) -> bool:
        """Handles a task's KeyboardInterrupt, and reports whether the event loop should continue.

        It should, unless the program handles a signal itself.

        After Ctrl-C, a child process's KeyboardInterrupt can arrive before the event loop has seen this process's
        SIGINT, so the signal is awaited for _SIGNAL_TIMEOUT.
        """
        if any(signal.getsignal(number) not in self._own_handlers for number in _NUMBERS):
            return False
        if self._signal_timed_out:
            return False
        if not self._interrupt and self._loop:
            self._interrupt = interrupt
            self._loop.call_later(_SIGNAL_TIMEOUT, self.raise_own_interrupt)
        return True

    def raise_own_interrupt(self) -> None:
        """Re-raises the recorded KeyboardInterrupt if no signal has arrived: the program raised it in order to exit."""
        if self._interrupt and not self.received:
            self._signal_timed_out = True
            raise self._interrupt

    def _on_later_signal(self, received: int, _: object) -> None:
        """Ends the process after _REPEAT_WINDOW. Unlike the event loop's handlers, it also runs while code blocks."""
        if os.getpid() != self._process or time.monotonic() >= self._repeats_until:
            signal.signal(received, signal.SIG_DFL)
            signal.raise_signal(received)
        self.ignored = received

    def _restore_default_actions(self) -> None:
        """Lets a signal end the process in native code too, where no handler runs."""
        for number in _NUMBERS:
            if signal.getsignal(number) == self._on_later_signal:
                signal.signal(number, signal.SIG_DFL)


def _prepare_for_forks(original: Any, for_repeats: Any) -> None:
    """Protects forked children from signals. If this Python cannot, it only warns, since most programs never fork."""
    try:
        from ._children import shield_children

        shield_children(original, for_repeats)
    except (ImportError, AttributeError, NotImplementedError) as error:
        # Keeps a signal to a forked child from reaching the parent's event loop and stopping the service.
        os.register_at_fork(after_in_child=lambda: signal.set_wakeup_fd(-1))
        log.warning(
            "with this Python, terminate cannot end a forked child, and a Pool can hang (%s); "
            'use multiprocessing.get_context("spawn")',
            error,
        )
