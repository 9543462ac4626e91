"""Turns SIGINT and SIGTERM into a stop of the main program."""

import asyncio
import os
import signal
from typing import Any

from ._tasks import log

# The seconds to wait for a signal after a KeyboardInterrupt. If none arrives, the program has raised the error itself.
_SIGNAL_TIMEOUT = 0.1


class Signals:
    """Turns SIGINT and SIGTERM into a stop."""

    def __init__(self) -> None:
        self.stop = asyncio.Event()
        self.received = False
        # The signal handlers in effect unless the program installs its own. None of them raises KeyboardInterrupt.
        self._own_handlers: list[Any] = []
        self._interrupt: KeyboardInterrupt | None = None  # the first KeyboardInterrupt that has ended a task
        self._signal_timed_out = False  # true if no signal has arrived in time to explain the KeyboardInterrupt
        self._loop: asyncio.AbstractEventLoop | None = None

    def install(self) -> None:
        loop = asyncio.get_running_loop()
        self._loop = loop
        numbers = (signal.SIGINT, signal.SIGTERM)

        def on_signal(received: int, *_: object) -> None:
            self.received = True
            for number in numbers:
                signal.signal(number, signal.SIG_DFL)
            loop.call_soon_threadsafe(log.info, "stopping: received %s", signal.Signals(received).name)
            loop.call_soon_threadsafe(self.stop.set)

        original = signal.getsignal(signal.SIGTERM)
        for number in numbers:
            try:
                loop.add_signal_handler(number, on_signal, number)
            except NotImplementedError:  # Windows
                signal.signal(number, on_signal)
        self._own_handlers = [signal.getsignal(signal.SIGINT), signal.SIG_DFL]
        if hasattr(os, "fork"):
            _prepare_for_forks(original)

    def on_interrupt(self, interrupt: KeyboardInterrupt) -> bool:
        """Handles a task's KeyboardInterrupt, and reports whether the event loop should continue.

        It should, unless the program handles a signal itself.

        After Ctrl-C, a child process's KeyboardInterrupt can arrive before the event loop has seen this process's
        SIGINT, so the signal is awaited for _SIGNAL_TIMEOUT.
        """
        if any(signal.getsignal(number) not in self._own_handlers for number in (signal.SIGINT, signal.SIGTERM)):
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


def _prepare_for_forks(original: Any) -> None:
    """Protects forked children from signals, or only warns if this Python cannot, since most programs never fork."""
    try:
        from ._children import shield_children

        shield_children(original)
    except (ImportError, AttributeError, NotImplementedError) as error:
        # Keeps a signal to a forked child from reaching the parent's event loop and stopping the service.
        os.register_at_fork(after_in_child=lambda: signal.set_wakeup_fd(-1))
        log.warning(
            "with this Python, terminate cannot end a forked child, and a Pool can hang (%s); "
            'use multiprocessing.get_context("spawn")',
            error,
        )
