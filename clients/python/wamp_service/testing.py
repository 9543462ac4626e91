"""Tests a Service's handlers and jobs in the process, without a router."""

import asyncio
import contextlib
import dataclasses
import math
from collections.abc import AsyncIterator, Callable, Mapping
from typing import Any

from ._addressed import Outcome
from ._jobs import Lease
from ._loopback import Published, Router
from ._procedures import Procedure, ProcedureDeclaration
from ._run import Run
from ._service import Match, Service
from ._tasks import cancel, wait_any
from ._tenure import Tenure
from ._threads import Threads, Worker
from ._uris import check_uri

__all__ = ["Published", "TestClient"]

_POLL = 0.001


class TestClient:
    """Starts a Service for an `async with` block, and simulates its callers, publishers and routers.

    Values are encoded and validated as they are with a router. Jobs run only inside `lease`. `while_active` loads
    at the start of the block, so add its stand-ins before, and saves at the end.

    Args:
        service: The Service under test, which must not be started.
        term: The fencing token of calls and leases.
        realistic: Makes calls beyond the `concurrency` of their procedure wait.
        service_attributes: The attributes of the service's own log-in. It gets an event only if `eligible_attributes`
            and `exclude_attributes` admit them.
    """

    __test__ = False  # pytest would collect it by its name

    def __init__(
        self, service: Service, *, term: int = 1, realistic: bool = False, service_attributes: Mapping[str, str] = {}
    ) -> None:
        self._service = service
        self._lifecycle = service._wamp_service
        self._router = Router(realistic, dict(service_attributes))
        self._router.term = term
        serializer: Any = self._lifecycle.settings.codec.name
        # The dummy token keeps the Service from reading log-in settings from the environment.
        self._client = Service("ws://test-client", token=lambda: "", serializer=serializer)
        # The mock handlers from stand_in that are not registered yet, with their instance names.
        self._stand_ins: list[tuple[ProcedureDeclaration, str]] = []
        self._failures: list[BaseException] = []
        self._lease: Lease | None = None
        self._jobs: list[asyncio.Task[None]] = []
        self._tenure: Tenure | None = None
        self.call = self._client.call
        """Calls a procedure, like Service.call."""
        self.stream = self._client.stream
        """Reads a stream, like Service.stream."""
        self.published: list[Published] = self._router.published
        """The events that the service has published, oldest first."""

    @property
    def term(self) -> int:
        """The fencing token of the following calls and leases."""
        return self._router.term

    @term.setter
    def term(self, term: int) -> None:
        self._router.term = term

    @property
    def active(self) -> bool:
        """The value of `Service.active`, which is true at first. Setting it does not affect calls, jobs and state."""
        return self._router.active

    @active.setter
    def active(self, active: bool) -> None:
        self._router.set_active(active)

    def log_in(self, authid: str | None, authrole: str | None = None, attributes: Mapping[str, str] = {}) -> None:
        """Sets the identity of the caller and publisher for the following calls and events."""
        self._router.identity = {"authid": authid, "authrole": authrole, "attributes": dict(attributes)}

    async def call_all(self, uri: str, /, *args: Any, **options: Any) -> list[Outcome]:
        """Calls the service, or else the stand-ins of a procedure, like Service.call_all."""
        return await self._client.call_all(uri, *args, **options)

    def stand_in(self, uri: str, handler: Callable[..., Any], *, match: Match = "exact", instance: str = "") -> None:
        """Answers the service's calls of a procedure with a handler. Without one, such a call fails at once.

        Stand-ins with different instance names are the workers of a pool. A call that names none goes to the latest.
        """
        check_uri(uri, match)
        self._stand_ins.append((ProcedureDeclaration(uri, match, handler, {}), instance))
        self._register_stand_ins()

    async def deliver(self, topic: str, /, *args: Any, **kwargs: Any) -> None:
        """Publishes an event, and waits until handlers and reading jobs have processed it. It raises their errors."""
        # Wait for any subscription that the test has just added.
        await self._service.ready()
        await self._client.publish(topic, *args, **kwargs)
        await self._settle()

    @contextlib.asynccontextmanager
    async def lease(self) -> AsyncIterator[Lease]:
        """Runs each job once. At the end of the block, it tells them to finish, waits, and raises their errors."""
        if not self._router.client or self._lease:
            raise RuntimeError("lease needs a TestClient that is started and has no lease")
        lease = Lease(self.term, math.inf)
        self._lease = lease
        self._router.pin_start_position(True)
        jobs = self._lifecycle.declared.jobs
        threads = Threads(max(1, len(jobs)), "wamp-job")
        self._jobs = [asyncio.create_task(self._run_job(job, lease, threads)) for job in jobs]
        try:
            await self._settle()
            yield lease
            await self._settle()
            lease._finish()
            await asyncio.gather(*self._jobs, return_exceptions=True)
            self._raise_failure()
        finally:
            await self.lose_lease()
            threads.close()
            self._router.pin_start_position(False)
            self._lease = None

    async def lose_lease(self) -> None:
        """Ends the lease at once, as the loss of a router does, and waits until the jobs have stopped."""
        if not self._lease:
            raise RuntimeError("lose_lease works only inside lease")
        self._lease._lose()
        await cancel(*self._jobs)

    async def take_over(self) -> None:
        """Makes the service active, after the load of `while_active`. It raises the error of the load."""
        function = self._lifecycle.declared.while_active
        if function and not self._tenure:
            self.active = False
            self._tenure = Tenure(function, self.term, self._lifecycle.current)
            await wait_any(self._tenure.loaded, self._tenure.ended)
            if not self._tenure.loaded.is_set():
                await self.lose_place()
        self.active = True

    async def hand_over(self) -> None:
        """Makes the service a standby, and runs the save of `while_active`. It raises the error of the save."""
        self.active = False
        timeline = self._lifecycle.run.runtime.timeline
        while timeline.delayed:
            await wait_any(timeline.changed)
        await self._end_tenure(Tenure.save)

    async def lose_place(self) -> None:
        """Makes the service a standby without a save, as a failover does."""
        await self._end_tenure(Tenure.drop)

    async def _end_tenure(self, end: Callable[[Tenure], None]) -> None:
        self.active = False
        tenure = self._tenure
        self._tenure = None
        if tenure:
            tenure.term = self.term
            end(tenure)
            await tenure.ended.wait()
            if tenure.error:
                raise tenure.error

    async def __aenter__(self) -> "TestClient":
        if self._lifecycle.run.active:
            raise RuntimeError("the Service is already started")
        try:
            await self._start(self._client)
            self._router.client = self._client._wamp_service.run.connection.session
            self._register_stand_ins()
            await self._start(self._service)
            if self._lifecycle.declared.while_active:
                await self.take_over()
            while self._lifecycle.run.callback_tasks:
                await self._settle()
            await self._settle()
        except BaseException:
            await self._stop()
            raise
        return self

    async def __aexit__(self, kind: object, *_: object) -> None:
        await self._stop()
        if not kind:
            self._raise_failure()

    async def _start(self, service: Service) -> None:
        lifecycle = service._wamp_service
        declared = dataclasses.replace(lifecycle.declared, jobs=[], while_active=None)
        lifecycle.run = Run(lifecycle.settings, declared, lifecycle.current, self._router.connect)
        lifecycle.run.runtime.on_failure = self._failures.append
        lifecycle.run.runtime.shows_causes = True
        lifecycle.in_thread = False
        lifecycle.run.start(asyncio.get_running_loop())
        while lifecycle.run.status.state != "ready":
            await asyncio.sleep(0)

    async def _stop(self) -> None:
        # Cancel the test's open calls, or the stopping service would wait forever for an endless stream.
        self._router.cancel_calls_of_client()
        try:
            if self._tenure:
                await self._wait_for_handlers()
                await self.hand_over()
        finally:
            await self._lifecycle.run.stop()
            await self._client.stop()
            self._router.client = None

    async def _wait_for_handlers(self) -> None:
        running = self._lifecycle.run.runtime.running
        while running:
            await asyncio.wait(running)

    def _register_stand_ins(self) -> None:
        session = self._router.client
        while session and self._stand_ins:
            declaration, instance = self._stand_ins.pop(0)
            registration = self._router.register(session, (declaration.uri, declaration.match), instance)
            Procedure(declaration, self._client._wamp_service.run.runtime).attach(session, registration)

    async def _run_job(self, job: Callable[[Lease], Any], lease: Lease, threads: Threads) -> None:
        self._lifecycle.current.set(lease)
        try:
            with contextlib.closing(Worker(threads, job)) as worker:
                await worker.invoke(job, [lease], {})
        except Exception as error:
            self._failures.append(error)

    async def _settle(self) -> None:
        """Waits until all events are processed, or something has failed."""
        run = self._lifecycle.run
        while True:
            await asyncio.sleep(_POLL)
            self._raise_failure()
            reading = any(not reader.idle for reader in run.readers.values())
            if not reading and not run.subscriptions.busy and not self._router.undelivered:
                return

    def _raise_failure(self) -> None:
        if self._failures:
            failure = self._failures[0]
            self._failures.clear()
            raise failure
