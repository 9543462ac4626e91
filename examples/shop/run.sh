#!/usr/bin/env bash
# Runs the shop without Kubernetes until Ctrl-C: three routers, two instances of each service, and the front.
# It needs wamp-router, go, and wamp-service for Python and Node.js. `make shop` provides them and calls this script.
set -euo pipefail
set -m # Ctrl-C reaches only this script, which stops the programs in order
cd "$(dirname "$0")"

host=${SHOP_HOST:-127.0.0.1}
export WAMP_ADDRESS=ws://$host:8080/ws,ws://$host:8090/ws,ws://$host:8100/ws
data=$(mktemp -d)
export LEDGER=$data/ledger.db

pids=()
stop() {
	echo "Stopping. An open report takes up to 15 s."
	for ((i = ${#pids[@]} - 1; i >= 0; i--)); do
		kill "${pids[i]}" 2>/dev/null && wait "${pids[i]}" || true
	done
	rm -r "$data"
}
trap stop EXIT
trap 'exit 0' INT TERM

# start runs a command as the instance $1, and puts that name before each line of its output.
start() {
	local name=$1
	shift
	INSTANCE=$name "$@" </dev/null > >(trap '' INT; while IFS= read -r line; do echo "$name: $line"; done) 2>&1 &
	pids+=($!)
	echo "$name is process $!"
}

go build -o "$data/stock" ./stock
start routers wamp-router dev --listen "$host:8080" -f wamp.yaml
until (: <"/dev/tcp/$host/8100") 2>/dev/null; do
	kill -0 "${pids[0]}"
	sleep 0.1
done
for n in 1 2; do
	start "stock-$n" "$data/stock"
	start "orders-$n" "${PYTHON:-python3}" -B orders/orders.py
done
start front node front/front.js
wait "${pids[0]}"
