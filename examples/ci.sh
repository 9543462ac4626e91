#!/bin/sh
# Usage: ci.sh MANIFESTS COMMAND...
# Runs a command against three routers that serve the manifests. See docs/testing.md.
set -eu
manifests=$1
shift
wamp-router check -f "$manifests"

log=$(mktemp)
wamp-router dev --listen 127.0.0.1:0 -f "$manifests" >"$log" 2>&1 &
routers=$!
trap 'kill "$routers"; rm "$log"' EXIT

waited=0
until grep -q 'ready after' "$log" && [ "$(grep -c 'ws://' "$log")" -ge 3 ]; do
	waited=$((waited + 1))
	if [ "$waited" -gt 300 ] || ! kill -0 "$routers"; then
		cat "$log" >&2
		exit 1
	fi
	sleep 0.1
done
WAMP_ADDRESS=$(grep -o 'ws://[^ ]*/ws' "$log" | sort -u | paste -sd, -)
WAMP_ADMIN=$(sed -n 's|.* tcp://.* http://||p' "$log" | paste -sd, -)
export WAMP_ADDRESS WAMP_ADMIN
"$@"
