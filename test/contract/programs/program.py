"""The service and the caller of the contract suite. See ../doc.go."""

import asyncio
import contextlib
import json
import os
import sys
import threading
import time
from collections.abc import AsyncIterator, Awaitable, Callable
from pathlib import Path
from typing import Any

from wamp_service import ApplicationError, CallError, CallOptions, Lease, Outcome, PublishOptions, Service, run

printing = threading.Lock()


def emit(event: str, **fields: Any) -> None:
    with printing:
        print(json.dumps({"event": event, **fields}), flush=True)


def until_stopped(main: Callable[[], Awaitable[None]]) -> Callable[[], Awaitable[None]]:
    """Makes an endless main function return at the stop, so that the exit status is 0."""

    async def run_main() -> None:
        with contextlib.suppress(asyncio.CancelledError):
            await main()

    return run_main


def executed(service: Service, id: str) -> dict[str, Any]:
    emit("executed", id=id, term=service.term, hash=service.invocation.transaction_hash)
    return {"instance": service.instance, "term": service.term}


def add_charge(service: Service, uri: str) -> None:
    @service.procedure(uri)
    async def charge(id: str, ms: int) -> dict[str, Any]:
        executed(service, id)
        try:
            await asyncio.sleep(ms / 1000)
        except asyncio.CancelledError:
            emit("interrupted", id=id)
            raise
        return {"instance": service.instance, "term": service.term}


def add_counter(service: Service, file: Path) -> None:
    count = 0

    @service.while_active
    async def state() -> AsyncIterator[None]:
        nonlocal count
        count = await asyncio.sleep(0.05, int(await asyncio.to_thread(file.read_text)))
        emit("loaded", term=service.term)
        yield
        await asyncio.to_thread(file.write_text, await asyncio.sleep(0.05, str(count)))

    async def add(ms: int) -> int:
        nonlocal count
        await asyncio.sleep(ms / 1000)
        count += 1
        return count

    for suffix in ["", *range(int(os.environ["RELEASE"]))]:
        service.procedure(f"com.counter.add{suffix}")(add)

    @service.subscribe("com.counted")
    async def on_counted(ms: int, even_as_standby: bool) -> None:
        if service.active or even_as_standby:
            emit("counting")
            await asyncio.sleep(ms / 1000)
            await service.call("com.counter.add", 0)
            emit("counted")


def add_procedures(service: Service) -> None:
    if "COUNTER_FILE" in os.environ:
        add_counter(service, Path(os.environ["COUNTER_FILE"]))
        return
    if os.environ.get("LEDGER") == "1":
        add_charge(service, "com.ledger.book")
        add_charge(service, "com.search.find")
    if os.environ.get("UNLISTED") == "1":
        add_charge(service, "com.unlisted.charge")
    if os.environ.get("POOL") == "1":
        add_charge(service, "com.pool.work")
        return
    add_charge(service, "com.billing.charge")

    @service.procedure("com.billing.relay")
    async def relay(uri: str) -> Any:
        return await service.call(uri, timeout=None)

    @service.procedure("com.billing.stall")
    async def stall(uri: str) -> None:
        async for _ in service.stream(uri):
            await asyncio.Event().wait()

    @service.procedure("com.billing.nested")
    async def nested(id: str) -> None:
        executed(service, id)
        await service.call("com.nobody.home", timeout=0.3)

    @service.procedure("com.billing.fail")
    async def fail(kind: str) -> object:
        if kind == "own":
            raise ApplicationError("com.billing.declined", "no funds")
        if kind == "unavailable":
            executed(service, kind)
            raise ApplicationError("wamp.error.no_such_procedure")
        if kind == "crash":
            raise RuntimeError("handler broke")
        return "x" * (2 << 20) if kind == "large" else object()

    @service.procedure("com.billing.block")
    def block(id: str, ms: int) -> dict[str, Any]:
        result = executed(service, id)
        time.sleep(ms / 1000)
        return result

    @service.procedure("com.billing.count")
    async def count(n: int) -> AsyncIterator[int]:
        for i in range(1, n + 1):
            yield i

    @service.procedure("com.billing.whoami")
    async def whoami() -> dict[str, Any]:
        return {"authid": service.invocation.authid, "attributes": service.invocation.attributes}

    @service.procedure("com.billing.announce")
    async def announce(name: str, verb: str, tenants: list[str]) -> None:
        audience: dict[str, Any] = {f"{verb}_attributes": {"tenant": tenants}}
        await service.publish("com.orders", name, options=PublishOptions(**audience))

    @service.procedure("com.billing.echo")
    async def echo(*args: Any, **kwargs: Any) -> dict[str, Any]:
        return {"args": args, "kwargs": kwargs}


def load_position() -> str:
    file = Path(os.environ["POSITION_FILE"])
    return file.read_text() if file.exists() else ""


def save_position(position: str | None) -> None:
    Path(os.environ["POSITION_FILE"]).write_text(position or "")


async def read_news(service: Service, lease: Lease) -> None:
    def on_position(position: str) -> None:
        save_position(position)
        emit("position")

    news = service.events("com.news", resume=load_position(), on_gap=lambda: emit("gap"), on_position=on_position)
    async for event in news:
        if str(event.args[0]) == os.environ.get("STUCK_AT"):
            await lease.sleep()
            return
        emit("received", args=event.args)
        save_position(event.position)


def make_job(service: Service, name: str) -> Callable[[Lease], Awaitable[None]]:
    async def job(lease: Lease) -> None:
        emit("job_started", job=name, term=lease.term)
        try:
            if name == "failing":
                raise TimeoutError("database is down")
            if name == "reading":
                await read_news(service, lease)
            elif name != "returning":
                await lease.sleep()
            if name == "slow":
                emit("job_finishing", job=name)
                await asyncio.sleep(1)
        finally:
            emit("job_ended", job=name, term=lease.term, lost=lease.lost)

    return job


def add_subscriptions(service: Service) -> None:
    @service.subscribe("com.odd")
    async def on_odd(*args: Any, **_: Any) -> None:
        if args == ("last",):
            emit("heard")

    @service.subscribe("com.slow")
    async def on_slow() -> None:
        emit("handling")
        await asyncio.sleep(1)
        await service.call("com.store.save")
        emit("handled")


def serve() -> None:
    billing = Service()
    services = [billing]
    add_procedures(billing)
    if os.environ.get("LISTEN") == "1":
        add_subscriptions(billing)
    for name in os.environ.get("JOBS", "").replace(",", " ").split():
        billing.job(make_job(billing, name))
    if os.environ.get("MAIL") == "1":
        mail = Service()
        services.append(mail)
        add_charge(mail, "com.mail.send")
        mail.job(make_job(mail, "mail"))

    async def main() -> None:
        for service in services:
            await service.ready()
        emit("ready")
        await asyncio.Event().wait()

    async def watch_active() -> None:
        await billing.ready()
        emit("ready")
        with contextlib.suppress(CallError):  # the service has stopped
            while True:
                await billing.wait_active()
                emit("active")
                await billing.wait_active(False)
                emit("standby")

    run(*services, main=until_stopped(watch_active if os.environ.get("ACTIVE") == "1" else main))


def describe_outcome(outcome: Outcome) -> dict[str, Any]:
    if outcome.error:
        return {"instance": outcome.instance, "error": outcome.error.error, "not_executed": outcome.error.not_executed}
    return {"instance": outcome.instance, "result": outcome.result}


async def obey(service: Service, command: dict[str, Any]) -> None:
    uri = command["uri"]
    args = command["args"]
    options: dict[str, Any] = {name: command.get(name) for name in ("kwargs", "idempotent", "timeout")}
    if "instance" in command:
        options["options"] = CallOptions(instance=command["instance"])
    result = None
    try:
        if command["do"] == "call":
            result = await service.call(uri, *args, **options)
        elif command["do"] == "all":
            result = [describe_outcome(outcome) for outcome in await service.call_all(uri, *args, **options)]
        elif command["do"] == "identity":
            result = {name: getattr(service.session, name) for name in ("authid", "authrole", "authextra")}
        elif command["do"] == "publish":
            await service.publish(uri, *args, options=PublishOptions(custom=command.get("custom")))
        else:
            async for item in service.stream(uri, *args, **options):
                emit("progress", id=command["id"], result=item)
    except CallError as error:
        emit("answer", id=command["id"], error=error.error, not_executed=error.not_executed)
    else:
        emit("answer", id=command["id"], result=result)


def call() -> None:
    service = Service(authextra=json.loads(os.environ["AUTHEXTRA"])) if "AUTHEXTRA" in os.environ else Service()
    if "FOLLOW" in os.environ:

        @service.subscribe(os.environ["FOLLOW"], resume=True, on_gap=lambda: emit("gap"))
        async def on_event(*args: Any) -> None:
            emit("received", args=args, request_id=service.event.details.get("_request_id"))

    async def main() -> None:
        await service.ready()
        emit("ready")
        commands = asyncio.StreamReader()
        await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(commands), sys.stdin)
        running = set()
        async for line in commands:
            task = asyncio.create_task(obey(service, json.loads(line)))
            running.add(task)
            task.add_done_callback(running.discard)
        await asyncio.Event().wait()

    service.run(until_stopped(main))


{"service": serve, "caller": call}[sys.argv[1]]()
