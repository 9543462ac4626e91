"""A service with one careless habit, which its first argument names. See ../habits_test.go."""

import asyncio
import contextlib
import json
import sys
import threading
import time
from collections.abc import Coroutine
from typing import Any

from wamp_service import CallError, Service

NOTES = "com.witness.notes"

service = Service()
printing = threading.Lock()


def emit(event: str, id: str, **fields: Any) -> None:
    with printing:
        print(json.dumps({"event": event, "id": id, **fields}), flush=True)


def ignore(coroutine: Coroutine[Any, Any, Any]) -> None:
    asyncio.create_task(coroutine)  # noqa: RUF006


async def got(item: str) -> None:
    emit("got", item)


async def ignores_publications(turn: str) -> None:
    for n in range(3):
        ignore(service.publish(NOTES, f"{turn}/{n}"))
        await asyncio.sleep(0.01)


async def awaits_publications(turn: str) -> None:
    for n in range(3):
        await service.publish(NOTES, f"{turn}/{n}")


async def forgets_await(turn: str) -> None:
    service.publish(NOTES, f"{turn}/0")  # type: ignore[unused-coroutine]


async def publishes_before_start(turn: str) -> None:
    await Service().publish(NOTES, f"{turn}/0")


async def publishes_and_stops(turn: str) -> None:
    ignore(service.publish(NOTES, f"{turn}/0"))
    ignore(service.stop())


async def ignores_failing_call(turn: str) -> None:
    ignore(service.call("com.witness.refuse"))


async def subscribes_then_calls(turn: str) -> None:
    for n in range(3):
        topic = f"com.app.{turn}.{n}"
        service.subscribe(topic)(got)
        await service.call("com.witness.announce", topic, f"{turn}/{n}")


async def reuses_arguments(turn: str) -> None:
    items = [""]
    calls = []
    for n in range(3):
        items[0] = f"{turn}/{n}"
        calls.append(service.call("com.witness.note", items))
    await asyncio.gather(*calls)


async def reads_endless_stream(turn: str) -> None:
    async def read() -> None:
        try:
            async for item in service.stream("com.witness.feed", f"{turn}/0"):
                await got(item)
        except CallError as error:
            emit("failed", turn, error=error.error)

    ignore(read())
    await asyncio.sleep(0)


async def breaks_from_stream(turn: str) -> None:
    async for item in service.stream("com.witness.feed", f"{turn}/0"):
        await got(item)
        break


async def abandons_call(turn: str) -> None:
    with contextlib.suppress(asyncio.TimeoutError):
        await asyncio.wait_for(service.call("com.witness.feed", f"{turn}/0", timeout=None), 0.1)


@service.subscribe("com.app.events")
async def on_event(item: str) -> None:
    await asyncio.sleep(0.02)
    if item == "bad":
        raise RuntimeError("handler broke")
    await got(item)


async def fails_in_event_handler(turn: str) -> None:
    await service.call("com.witness.announce", "com.app.events", "bad")
    await service.call("com.witness.announce", "com.app.events", f"{turn}/0")


@service.procedure("com.app.single", concurrency=1)
async def single(action: str, item: str) -> object:
    if action == "unencodable":
        return object()
    if action == "exit":
        sys.exit(3)
    if action == "stop":
        ignore(service.stop())
        ignore(service.stop())
    if action == "block":
        time.sleep(3)  # noqa: ASYNC251
    if action == "publish":
        service.publish_nowait(NOTES, item)
    return item


async def calls_itself(turn: str) -> None:
    for item in await asyncio.gather(*(service.call("com.app.single", "echo", f"{turn}/{n}") for n in range(3))):
        await got(item)


async def returns_unencodable(turn: str) -> None:
    await service.call("com.app.single", "unencodable", "", idempotent=True)


async def exits_in_handler(turn: str) -> None:
    await service.call("com.app.single", "exit", "", idempotent=True)


async def stops_twice_in_handler(turn: str) -> None:
    await got(await service.call("com.app.single", "stop", f"{turn}/0", idempotent=True))


async def blocks_in_handler(turn: str) -> None:
    await got(await service.call("com.app.single", "block", f"{turn}/0", timeout=None))


async def publishes_in_handler(turn: str) -> None:
    await service.call("com.app.single", "publish", f"{turn}/0")


async def has_open_call(turn: str) -> None:
    await got(await service.call("com.witness.slow", f"{turn}/0"))


async def switches_topics(turn: str) -> None:
    for n in range(3):
        topic = f"com.app.{turn}.{n}"
        left = service.subscribe(topic)
        left(got)
        left.unsubscribe()
        service.subscribe(topic)(got)
        await service.call("com.witness.announce", topic, f"{turn}/{n}")


async def calls_in_event_handler(turn: str) -> None:
    topic = f"com.app.{turn}"
    subscription = service.subscribe(topic)

    @subscription
    async def once(item: str) -> None:
        subscription.unsubscribe()
        await service.call("com.witness.note", [item])

    await service.call("com.witness.announce", topic, f"{turn}/0")


async def fans_out_calls(turn: str) -> None:
    refused = service.call("com.witness.refuse")
    await asyncio.gather(refused, *(service.call("com.witness.note", [f"{turn}/{n}"]) for n in range(30)))


async def publishes_from_thread(turn: str) -> None:
    def read_sensor() -> None:
        for n in range(3):
            service.sync.publish(NOTES, f"{turn}/{n}")

    threading.Thread(target=read_sensor).start()


async def registers_then_calls(turn: str) -> None:
    for n in range(3):
        uri = f"com.app.{turn}.{n}"
        service.register(uri, got)
        await service.call("com.witness.call_back", uri, f"{turn}/{n}")


HABITS = {
    "IgnoresPublications": ignores_publications,
    "AwaitsPublications": awaits_publications,
    "ForgetsAwait": forgets_await,
    "PublishesBeforeStart": publishes_before_start,
    "PublishesAndStops": publishes_and_stops,
    "IgnoresFailingCall": ignores_failing_call,
    "SubscribesThenCalls": subscribes_then_calls,
    "ReusesArguments": reuses_arguments,
    "ReadsEndlessStream": reads_endless_stream,
    "BreaksFromStream": breaks_from_stream,
    "AbandonsCall": abandons_call,
    "FailsInEventHandler": fails_in_event_handler,
    "CallsItself": calls_itself,
    "ReturnsUnencodable": returns_unencodable,
    "ExitsInHandler": exits_in_handler,
    "StopsTwiceInHandler": stops_twice_in_handler,
    "BlocksInHandler": blocks_in_handler,
    "GetsCtrlCTwice": has_open_call,
    "PublishesInHandler": publishes_in_handler,
    "SwitchesTopics": switches_topics,
    "CallsInEventHandler": calls_in_event_handler,
    "FansOutCalls": fans_out_calls,
    "PublishesFromThread": publishes_from_thread,
    "RegistersThenCalls": registers_then_calls,
}


async def practice(turn: str) -> None:
    emit("began", turn)
    try:
        await HABITS[sys.argv[1]](turn)
    except CallError as error:
        emit("failed", turn, error=error.error)
    except RuntimeError as error:
        emit("failed", turn, error=str(error))
    emit("ended", turn)


# The handlers of com.app.work that wait for a turn.
waiting: list[asyncio.Future[str]] = []


@service.procedure("com.app.work")
async def work() -> None:
    turn = asyncio.get_running_loop().create_future()
    waiting.append(turn)
    emit("working", "")
    await practice(await turn)


async def main() -> None:
    for turn in sys.argv[2:]:
        ignore(practice(turn))
    lines = asyncio.StreamReader()
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(lines), sys.stdin)
    with contextlib.suppress(asyncio.CancelledError):  # the service has stopped
        async for line in lines:
            turn = line.decode().strip()
            if waiting:
                waiting.pop().set_result(turn)
            else:
                ignore(practice(turn))


service.run(main)
