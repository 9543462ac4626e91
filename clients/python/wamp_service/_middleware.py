"""Runs the hooks of Service.use around a handler.

A hook is a generator that yields once. A synchronous hook runs where the handler runs, because frameworks keep
connections and transactions for each thread. That thread has its own context, so context variables are copied inward
whenever the next hook or the handler may run in another thread.
"""

import asyncio
import contextlib
import contextvars
import functools
import inspect
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal

from ._outbox import flush_outboxes
from ._threads import Worker, uninterrupted

_UNSET = object()


@dataclass(frozen=True)
class Incoming:
    """The call or event that a hook encloses."""

    kind: Literal["call", "event"]
    """Whether the hook runs for a call or for an event."""
    uri: str
    """The procedure that was called or the topic of the event, also if the handler has a pattern."""
    details: dict[str, Any]
    """All details of the INVOCATION or EVENT."""
    args: list[Any] = field(repr=False)
    """The positional arguments, before their validation."""
    kwargs: dict[str, Any] = field(repr=False)
    """The keyword arguments, before their validation."""

    @property
    def authid(self) -> str | None:
        """The authid of the caller or publisher, if the router discloses it."""
        return self.details.get(f"{self._sender}_authid")

    @property
    def authrole(self) -> str | None:
        """The role of the caller or publisher, if the router discloses it."""
        return self.details.get(f"{self._sender}_authrole")

    @property
    def attributes(self) -> dict[str, str]:
        """The verified attributes of the caller or publisher. It is empty unless that client is disclosed."""
        return dict(self.details.get(f"{self._sender}_attributes") or {})

    @property
    def _sender(self) -> str:
        return "caller" if self.kind == "call" else "publisher"


Hook = Callable[[Incoming], Iterator[None] | AsyncIterator[None]]


def check_hook(hook: Hook) -> None:
    functions = (hook, type(hook).__call__)
    if not any(inspect.isgeneratorfunction(each) or inspect.isasyncgenfunction(each) for each in functions):
        raise TypeError(f"use: {hook!r} is not a generator function; a hook yields once, where the handler is to run")


class Chain:
    """Runs the hooks for one call or event. handle validates the arguments and runs the handler."""

    def __init__(
        self, incoming: Incoming, worker: Worker, handler: Callable[..., Any], handle: Callable[[], Awaitable[Any]]
    ) -> None:
        self._incoming = incoming
        self._worker = worker
        self._handle = handle
        self._handler_is_async = inspect.iscoroutinefunction(handler) or inspect.isasyncgenfunction(handler)

    async def run(self, hooks: Sequence[Hook]) -> Any:
        """Runs handle inside hooks, and returns its result.

        A hook can replace an error but cannot suppress it, because there would be no result.
        """
        if not hooks:
            return await self._handle()
        generator: Any = hooks[0](self._incoming)
        in_thread = inspect.isgenerator(generator) and not self._handler_is_async
        if in_thread:
            await self._worker.reserve()
        try:
            if not await self._advance(generator, in_thread, None):
                if self._incoming.kind == "event":
                    return None
                raise RuntimeError(f"the hook {generator.__name__} has returned without yielding")
            with self._passing_context(in_thread):
                result = await self.run(hooks[1:])
        except (Exception, asyncio.CancelledError) as error:
            await self._leave(generator, in_thread, error)
            raise
        await self._leave(generator, in_thread, None)
        return result

    async def _leave(self, generator: Any, in_thread: bool, error: BaseException | None) -> None:
        if await self._advance(generator, in_thread, error):
            await self._advance(generator, in_thread, GeneratorExit())
            raise RuntimeError(f"the hook {generator.__name__} has yielded twice")

    async def _advance(self, generator: Any, in_thread: bool, error: BaseException | None) -> bool:
        """Resumes a hook, with an error if there is one, and reports whether it has yielded."""
        flush_outboxes()
        if inspect.isasyncgen(generator):
            return await _resume_async(generator, error)
        if not in_thread:
            return _resume(generator, error)
        # A streaming handler has released its thread permit, so resuming the hook has to wait for a new one. A
        # cancellation must not skip the hook's cleanup then.
        step = asyncio.create_task(self._worker.run(functools.partial(_resume, generator, error)))
        return bool(await uninterrupted(step))

    @contextlib.contextmanager
    def _passing_context(self, from_thread: bool) -> Iterator[None]:
        """Copies context variables from the handler's thread to the event loop, or the reverse if not from_thread."""
        of_thread = self._worker.context
        with contextlib.ExitStack() as stack:
            if of_thread is not None and from_thread:
                stack.enter_context(_copy_variables(of_thread))
            elif of_thread is not None:
                adopted = of_thread.run(_copy_variables, contextvars.copy_context())
                stack.callback(of_thread.run, adopted.close)
            yield


def _copy_variables(source: contextvars.Context) -> contextlib.ExitStack:
    """Copies the variables of source into the current context. Closing the returned stack restores them."""
    undo = contextlib.ExitStack()
    for variable, value in source.items():
        if variable.get(_UNSET) is not value:
            undo.callback(variable.reset, variable.set(value))
    return undo


def _resume(generator: Any, error: BaseException | None) -> bool:
    try:
        if error is None:
            next(generator)
        else:
            generator.throw(error)
    except BaseException as raised:
        if raised is error or isinstance(raised, StopIteration):
            return False
        raise
    return True


async def _resume_async(generator: Any, error: BaseException | None) -> bool:
    if generator.ag_frame is None:  # the generator has ended, and athrow would return as if it had yielded
        return False
    try:
        if error is None:
            await anext(generator)
        else:
            await generator.athrow(error)
    except BaseException as raised:
        if raised is error or isinstance(raised, StopAsyncIteration):
            return False
        raise
    return True
