import itertools
import multiprocessing
import signal
import time

from wamp_service import Service

service = Service()
fork = multiprocessing.get_context("fork")


def terminate(work):
    begun = fork.Semaphore(0)
    child = fork.Process(target=work, args=[begun.release])
    child.start()
    begun.acquire()
    child.terminate()
    child.join()
    return child.exitcode


def save_at_sigterm(begun):
    signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM})
    begun()
    signal.sigwait({signal.SIGTERM})
    time.sleep(2)


def compute(begun):
    signal.alarm(120)
    begun()
    sum(itertools.repeat(0))


service.procedure("com.saving")(lambda: terminate(save_at_sigterm))
service.procedure("com.computing")(lambda: terminate(compute))
service.run()
