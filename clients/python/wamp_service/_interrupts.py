"""Keeps a child's KeyboardInterrupt from ending the event loop.

Ctrl-C reaches all processes of a terminal. A child that was spawned, or comes from a fork server, gets a
KeyboardInterrupt, which its executor raises again in whatever waits for the result. If any task ends with that error,
asyncio leaves the event loop, and asyncio.run cancels all other tasks. So this module runs the loop itself, and can
enter it again. The task that has failed stays failed.
"""

import asyncio
import inspect
import traceback
from collections.abc import Callable, Coroutine
from typing import Any

from ._tasks import running_loop


def run_resuming(main: Coroutine[Any, Any, None], resumes: Callable[[KeyboardInterrupt], bool]) -> None:
    """Like asyncio.run, but continues after a task's KeyboardInterrupt if the callback `resumes` returns true."""
    # A library such as nest_asyncio replaces asyncio.run, and the program then relies on that library's loop.
    if running_loop() or asyncio.run is not asyncio.runners.run:
        asyncio.run(main)
        return
    loop = asyncio.new_event_loop()
    try:
        asyncio.set_event_loop(loop)
        task = loop.create_task(main)
        while not task.done():
            try:
                loop.run_until_complete(task)
            except KeyboardInterrupt as interrupt:
                if task.done() or not _has_ended_a_task(interrupt) or not resumes(interrupt):
                    raise
    finally:
        _close(loop)


def _has_ended_a_task(interrupt: KeyboardInterrupt) -> bool:
    """Reports whether interrupt was raised in a coroutine, and not in a plain callback such as a signal handler."""
    frames = traceback.walk_tb(interrupt.__traceback__)
    return any(frame.f_code.co_flags & inspect.CO_COROUTINE for frame, _ in frames)


def _close(loop: asyncio.AbstractEventLoop) -> None:
    try:
        tasks = asyncio.all_tasks(loop)
        for task in tasks:
            task.cancel()
        # Wait with gather, which is not a task, so that cleanup code that cancels all tasks cannot cancel this wait.
        if tasks:
            loop.run_until_complete(asyncio.gather(*tasks, return_exceptions=True))
        for task in tasks:
            error = None if task.cancelled() else task.exception()
            if error:
                message = "unhandled exception during asyncio.run() shutdown"
                loop.call_exception_handler({"message": message, "exception": error, "task": task})
        loop.run_until_complete(loop.shutdown_asyncgens())
        loop.run_until_complete(loop.shutdown_default_executor())
    finally:
        asyncio.set_event_loop(None)
        loop.close()
