"""A ledger in SQLite, fenced as docs/jobs.md says. It listens on a Unix socket, which no network fault affects.

A client sends one line, "INSTANCE KIND TERM", and gets "accepted" or "refused". Each attempt is printed.
"""
import socket
import sqlite3
import sys

database = sqlite3.connect(":memory:")
database.executescript("""
    CREATE TABLE fence (service TEXT, term INTEGER);
    INSERT INTO fence VALUES ('ledger', 0);
    CREATE TABLE entries (instance TEXT, kind TEXT, term INTEGER);
""")
server = socket.socket(socket.AF_UNIX)
server.bind(sys.argv[1])
server.listen(4096)
while True:
    client, _ = server.accept()
    client.settimeout(0.5)  # A client that is paused before it sends its line must not block the others.
    try:
        instance, kind, term = client.recv(256).decode().split()
        with database:
            fence = "UPDATE fence SET term = :term WHERE service = 'ledger' AND term <= :term"
            accepted = database.execute(fence, {"term": int(term)}).rowcount == 1
            if accepted:
                database.execute("INSERT INTO entries VALUES (?, ?, ?)", (instance, kind, int(term)))
        answer = "accepted" if accepted else "refused"
        print(instance, kind, term, answer, flush=True)
        client.sendall(answer.encode())
    except (OSError, ValueError):
        pass
    client.close()
