"""Stands in for `kubectl port-forward service/demo PORT`. ROUTER_PORTS lists the routers that stand for the pods.

Like kubectl, it picks one running router at its start, and forwards every connection there. It exits with an error
when a connection to that router fails.
"""

import contextlib
import os
import socket
import sys
import threading


def is_running(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def copy(source, target):
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            target.sendall(data)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)


command, resource, local_port = sys.argv[1:]
assert (command, resource) == ("port-forward", "service/demo"), sys.argv
router_port = next(filter(is_running, map(int, os.environ["ROUTER_PORTS"].split())))
listener = socket.create_server(("127.0.0.1", int(local_port)))
print(f"Forwarding from 127.0.0.1:{local_port} -> {router_port}", flush=True)
while True:
    client, _ = listener.accept()
    try:
        router = socket.create_connection(("127.0.0.1", router_port))
    except OSError:
        sys.exit("error: lost connection to pod")
    threading.Thread(target=copy, args=(client, router), daemon=True).start()
    threading.Thread(target=copy, args=(router, client), daemon=True).start()
