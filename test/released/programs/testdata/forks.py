import multiprocessing
import os
import signal
import time

from wamp_service import Service

service = Service()
fork = multiprocessing.get_context("fork")


def run_child(interrupt):
    begun = fork.Semaphore(0)
    inbox, outbox = fork.Pipe(duplex=False)
    child = fork.Process(target=lambda: (begun.release(), inbox.recv(), time.sleep(0.1)))
    child.start()
    begun.acquire()
    interrupt(child)
    outbox.send("finish")
    child.join()
    return child.exitcode


@service.procedure("com.terminate")
def terminate():
    return run_child(lambda child: child.terminate())


@service.procedure("com.stop_unit")
def stop_unit():
    return run_child(lambda child: [os.kill(pid, signal.SIGTERM) for pid in (os.getpid(), child.pid)])


service.run()
