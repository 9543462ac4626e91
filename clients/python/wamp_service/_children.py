"""Controls how the forked children of a running service react to SIGINT and SIGTERM.

Ctrl-C and systemd signal all processes of a service. Its children have to survive that, because open calls wait for
them. But Process.terminate, on which Pool and ProcessPoolExecutor rely, has to end a child, and sends SIGTERM too. A
handler cannot learn who has sent a signal. So terminate first sets a flag in memory that it shares with the child, and
the child's handler, a _SigtermFilter, ignores SIGTERM until that flag is set.

A handler runs only between two bytecodes, whereas SIGTERM's default action also ends a process in native code. So
terminate kills a child whose _SigtermFilter has not reacted. A child that has installed its own handler is never
killed. Nor is one that blocks SIGTERM, though that can be detected only on Linux. So a child that blocks
SIGTERM should also install a handler for it.

This module can be imported only where processes can fork. It wraps private names of CPython. If those differ, the
import or shield_children raises ImportError, AttributeError or NotImplementedError, and has changed nothing.
"""

import _signal  # type: ignore[import-not-found]
import contextlib
import dataclasses
import inspect
import mmap
import os
import re
import signal
import threading
from multiprocessing import connection, context, popen_fork
from multiprocessing.process import BaseProcess
from typing import Any

# The seconds for which terminate waits before it kills a child.
_KILL_DELAY = 0.1
# The maximum number of waits of _KILL_DELAY for a child in which SIGTERM is still pending.
_MAX_WAITS = 10
# The indexes into _SigtermFilter.flags, which parent and child share.
_TERMINATED = 0  # set by the parent when it calls terminate
_REPLACED = 1  # set by the child while it has another handler for SIGTERM


@dataclasses.dataclass
class _Handlers:
    """The parent's SIGTERM handlers from before and during Service.run."""

    original: Any = signal.SIG_DFL  # the handler that was installed before Service.run
    from_event_loop: Any = None  # installed by the event loop of run, and None before the first run
    for_repeats: Any = None  # ignores SIGINT and SIGTERM briefly after the first signal, but must not do so in a child


class _Fork(threading.local):
    """The per-thread state of a fork in progress."""

    shield: "_SigtermFilter | None" = None  # the child's SIGTERM handler; None unless multiprocessing forks
    mask: set[int] | None = None  # the thread's signal mask, if it has to be restored


_handlers = _Handlers()
_fork = _Fork()


class _SigtermFilter:
    """A child's SIGTERM handler, which ignores the signal until the parent calls terminate. The parent creates it."""

    def __init__(self) -> None:
        self.flags = mmap.mmap(-1, 2)
        # The child's pid. Processes that the child forks inherit the shared flags, but must not use them.
        self._child = 0

    def install(self) -> None:
        """Installs this object as the process's SIGTERM handler, and tracks whether the process replaces it."""
        self._child = os.getpid()
        signal.signal(signal.SIGTERM, self)
        # Wrap _signal.signal, which signal.signal calls, so that tracking works however the program has imported that.
        set_handler = _signal.signal

        def set_and_track(number: int, handler: Any) -> Any:
            previous = set_handler(number, handler)
            if number == signal.SIGTERM and os.getpid() == self._child:
                self.flags[_REPLACED] = handler is not self
            return previous

        _signal.signal = set_and_track

    def __call__(self, *_: object) -> None:
        # The child may have installed its own SIGTERM handler that chains to this one. The process must not end then.
        if os.getpid() == self._child and self.flags[_TERMINATED] and not self.flags[_REPLACED]:
            signal.signal(signal.SIGTERM, _handlers.original)
            signal.raise_signal(signal.SIGTERM)


class _ShieldedPopen(popen_fork.Popen):
    """The parent's handle for a child whose SIGTERM handler is a _SigtermFilter."""

    def __init__(self, process: BaseProcess) -> None:
        self._shield = _SigtermFilter()
        self._killed = False  # terminate has sent SIGKILL in place of SIGTERM
        _fork.shield = self._shield
        try:
            super().__init__(process)
        finally:
            _fork.shield = None

    def terminate(self) -> None:
        self._shield.flags[_TERMINATED] = True
        super().terminate()
        if self._must_end() and self._is_stuck():
            self._killed = True
            self.kill()

    def poll(self, flag: int = os.WNOHANG) -> int | None:
        code = super().poll(flag)
        return -signal.SIGTERM if self._killed and code == -signal.SIGKILL else code

    def _must_end(self) -> bool:
        """Reports whether the child is running, and SIGTERM would end it without the _SigtermFilter handler."""
        return self.returncode is None and not self._shield.flags[_REPLACED] and _handlers.original == signal.SIG_DFL

    def _is_stuck(self) -> bool:
        """Waits for a terminated child, and reports whether it survives only because its SIGTERM handler cannot run."""
        for _ in range(_MAX_WAITS):
            ended = connection.wait([self.sentinel], _KILL_DELAY)  # unlike wait, this leaves the child for join to reap
            if ended or not self._must_end():
                return False
            sets = _masks_with_sigterm(self.pid)
            if "SigBlk" in sets:
                return False
            # Keep waiting while SIGTERM is pending: /proc shows that a child in sigwait blocks the signal only after
            # the child has received it.
            if "ShdPnd" not in sets:
                break
        return True


def _masks_with_sigterm(pid: int) -> set[str]:
    """Returns which of SigBlk (blocked by the main thread) and ShdPnd (pending) contain SIGTERM. It needs Linux."""
    try:
        with open(f"/proc/{pid}/status", "rb") as status:
            found = re.findall(rb"^(SigBlk|ShdPnd):\s*([0-9a-f]+)$", status.read(), re.MULTILINE)
    except OSError:
        return set()
    return {name.decode() for name, mask in found if int(mask, 16) & (1 << (signal.SIGTERM - 1))}


def shield_children(original: Any, for_repeats: Any = None) -> None:
    """Makes multiprocessing's forked children ignore SIGTERM unless Process.terminate sends it.

    This applies while the parent's current SIGTERM handler is set.

    original is the handler that preceded the current one. A child that inherits for_repeats gets the default action.
    """
    if _handlers.from_event_loop is None:
        _check_popen()
        _check_handler_tracking()
        _hook_into_forks()
    _handlers.original = signal.SIG_DFL if original is None or _is_ours(original) else original
    _handlers.from_event_loop = signal.getsignal(signal.SIGTERM)
    _handlers.for_repeats = for_repeats


def _check_popen() -> None:
    """Raises an error unless Popen has the methods that _ShieldedPopen calls."""
    for method, parameters in {"__init__": 2, "poll": 2, "terminate": 1, "kill": 1}.items():
        try:
            inspect.signature(getattr(popen_fork.Popen, method)).bind(*range(parameters))
        except (TypeError, ValueError) as error:
            raise NotImplementedError(f"Popen.{method} has unknown parameters") from error


def _check_handler_tracking() -> None:
    """Raises an error unless _SigtermFilter can detect that a child installs its own SIGTERM handler.

    Otherwise terminate would kill such a child.
    """
    set_handler = _signal.signal
    numbers: list[int] = []
    _signal.signal = lambda number, _: numbers.append(number)
    try:
        with contextlib.suppress(ValueError):
            signal.signal(0, signal.SIG_DFL)  # no signal has this number, so no handler can change
    finally:
        _signal.signal = set_handler
    if not numbers:
        raise NotImplementedError("signal.signal does not call _signal.signal")


def _hook_into_forks() -> None:
    process_class: Any = context.ForkProcess
    start_plain = process_class._Popen

    def start(process: BaseProcess) -> Any:
        return _ShieldedPopen(process) if _child_would_ignore_sigterm() else start_plain(process)

    process_class._Popen = staticmethod(start)
    os.register_at_fork(before=_block_signals, after_in_parent=_unblock_signals, after_in_child=_detach_child)


def _child_would_ignore_sigterm() -> bool:
    return _is_ours(signal.getsignal(signal.SIGTERM))


def _is_ours(handler: object) -> bool:
    return handler is _handlers.from_event_loop or isinstance(handler, _SigtermFilter)


def _signals_ignored_as_repeats() -> list[signal.Signals]:
    handler = _handlers.for_repeats
    return [number for number in (signal.SIGINT, signal.SIGTERM) if handler and signal.getsignal(number) == handler]


def _block_signals() -> None:
    """Blocks SIGINT and SIGTERM across a fork. Until _detach_child has run, they would be lost or reach the parent."""
    if _child_would_ignore_sigterm() or _signals_ignored_as_repeats():
        _fork.mask = signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT, signal.SIGTERM})


def _unblock_signals() -> None:
    if _fork.mask is not None:
        signal.pthread_sigmask(signal.SIG_SETMASK, _fork.mask)
        _fork.mask = None


def _detach_child() -> None:
    if _handlers.from_event_loop in map(signal.getsignal, (signal.SIGINT, signal.SIGTERM)):
        signal.set_wakeup_fd(-1)  # before Python 3.12, the child's signals would go to the parent's event loop
    for number in _signals_ignored_as_repeats():
        signal.signal(number, signal.SIG_DFL)
    if _fork.shield:
        _fork.shield.install()
        _fork.shield = None
    _unblock_signals()
