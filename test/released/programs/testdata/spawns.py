import asyncio
import multiprocessing
import os
import signal
import time
from concurrent.futures import ProcessPoolExecutor

from wamp_service import Service

service = Service()
spawn = multiprocessing.get_context("spawn")


def press_ctrl_c():
    for pid in os.getppid(), os.getpid():
        os.kill(pid, signal.SIGINT)
    time.sleep(60)


async def compute():
    with ProcessPoolExecutor(1, spawn) as executor:
        await asyncio.wrap_future(executor.submit(press_ctrl_c))


@service.procedure("com.unrelated")
async def unrelated():
    await asyncio.wait([asyncio.create_task(compute())])
    return "finished"


@service.procedure("com.own_handler")
async def own_handler():
    signal.signal(signal.SIGINT, signal.default_int_handler)
    signal.raise_signal(signal.SIGINT)


@service.procedure("com.child")
def child():
    with ProcessPoolExecutor(1, spawn) as executor:
        return executor.submit(pow, 3, 2).result()


if __name__ == "__main__":
    try:
        service.run()
        print("stopped")
    except KeyboardInterrupt:
        print("interrupted")
