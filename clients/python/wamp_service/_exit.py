"""Sets the exit status of a process whose main program the package does not run.

Python has no function for that: it ignores the exceptions of atexit handlers, and os._exit in one of them would skip
the others. But the interpreter clears the module sys after all other modules, so the finalizer of an attribute of sys
can end the process when the program's cleanup is over.
"""

import gc
import io
import os
import sys


class _Failure:
    """Ends the process with status 1 when the interpreter finalizes it."""

    def __init__(self, reason: str) -> None:
        self._process = os.getpid()
        self._message = f"wamp_service: exit status 1: {reason}\n".encode(errors="backslashreplace")
        # The finalizer runs when the modules are empty, builtins included.
        self._getpid = os.getpid
        self._is_finalizing = sys.is_finalizing
        self._collect = gc.collect
        self._objects = gc.get_objects
        self._write = os.write
        self._exit = os._exit
        self._type = type
        self._file_base = io.IOBase.__mro__[1]  # the base of all files; IOBase itself only registers most of them
        self._any_error = Exception

    def __del__(self) -> None:
        if self._is_finalizing():
            self.exit()

    def exit(self) -> None:
        if self._getpid() != self._process:
            return
        try:
            self._collect()
            self._flush_files()
            self._write(2, self._message)  # a test runner may have captured the log
        finally:
            self._exit(1)

    def _flush_files(self) -> None:
        """Flushes the files that the interpreter would close only after sys, such as those that a fork hook keeps."""
        for candidate in self._objects():
            if self._file_base in self._type(candidate).__mro__:
                try:
                    candidate.flush()
                except self._any_error:
                    continue  # it is closed


def fail_at_exit(reason: str) -> None:
    """Makes 1 the exit status of this process, in place of any other. A process that it forks is not affected."""
    # A name with a leading underscore would be cleared before the other attributes of sys.
    vars(sys)["wamp_service_failure"] = _Failure(reason)


def exit_if_failed() -> None:
    """Ends the process now if it has called fail_at_exit. A forked child of multiprocessing is never finalized."""
    if failure := vars(sys).get("wamp_service_failure"):
        failure.exit()
