"""Reads server-sent events as the manuals of requests and httpx show, and prints each. See ../readers_test.go.

The arguments are the library, the method and the URL.
"""

import importlib
import json
import sys
from collections.abc import Iterable


def print_events(lines: Iterable[str]) -> None:
    print(json.dumps({"event": "open"}), flush=True)
    fields: dict[str, str] = {}
    for line in lines:
        if line:
            name, _, value = line.partition(": ")
            fields[name] = value
            continue
        if "data" in fields:
            print(
                json.dumps({"event": fields.get("event", "message"), "result": json.loads(fields["data"])}), flush=True
            )
        fields = {}


def main(name: str, method: str, url: str) -> None:
    # Import only the requested library, because no tested Python has both requests and httpx.
    library = importlib.import_module(name)
    if name == "requests":
        with library.request(method, url, stream=True) as response:
            response.raise_for_status()
            print_events(response.iter_lines(decode_unicode=True))
    else:
        with library.stream(method, url, timeout=None) as response:
            response.raise_for_status()
            print_events(response.iter_lines())


if __name__ == "__main__":
    main(*sys.argv[1:])
