"""Sets the exit status of a process whose main program the package does not run.

Python has no function for that: it ignores the exceptions of atexit handlers, and os._exit in one of them would skip
the others and lose the buffers of open files. But the interpreter clears the module sys after all other modules, so the
finalizer of an attribute of sys can end the process when the program's cleanup is over.
"""

import gc
import os
import sys


class _Failure:
    """Ends the process with status 1 when the interpreter finalizes it."""

    def __init__(self) -> None:
        self._process = os.getpid()
        # The finalizer runs when the modules are empty.
        self._getpid = os.getpid
        self._is_finalizing = sys.is_finalizing
        self._collect = gc.collect
        self._exit = os._exit
        self._stdout = sys.__stdout__

    def __del__(self) -> None:
        if not self._is_finalizing() or self._getpid() != self._process:
            return
        try:
            self._collect()
            if self._stdout:
                self._stdout.flush()
        finally:
            self._exit(1)


def fail_at_exit() -> None:
    """Makes 1 the exit status of this process, in place of any other. A process that it forks is not affected."""
    vars(sys)["_wamp_service_failure"] = _Failure()
