package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
)

const orders = `apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: orders}
spec: {clusterRef: {name: dev}, realm: realm1, procedures: [{uri: com.orders., match: prefix}]}
`

func answerNothing(context.Context, *client.Invocation) (any, error) { return nil, nil }

func exits(t *testing.T, want int, line string) {
	t.Helper()
	if code, out, stderr := execute(t, "", strings.Fields(line)...); code != want {
		t.Errorf("wamp %s: exit code %d, want %d\n%s%s", line, code, want, out, stderr)
	}
}

func TestLookAfterAnIncident(t *testing.T) {
	c := startServing(t, orders)
	awaitOutput(t, "status --check", "no callee", "the cluster needs attention")
	exits(t, 1, "status --check")
	exits(t, 0, "status")
	// Wait until the routers record events, because an earlier registration would cause none.
	awaitOutput(t, "events", "have recorded|joined")

	c.join(0, "one", "com.orders.place", answerNothing)
	c.join(0, "two", "com.orders.place", answerNothing)
	awaitOutput(t, "status -o json", `"summary": "All clients depend on dev-0"`)
	if _, out, _ := execute(t, "", "status"); strings.Contains(out, "All clients depend on") {
		t.Errorf("the text of status warns of two sessions at one router, although chance often puts them there:\n%s", out)
	}
	for range 4 {
		c.join(0, "", "", nil)
	}
	awaitOutput(t, "status -o json", `"needsAttention": false`)
	awaitOutput(t, "status", "Risks: All clients depend on dev-0", "Service orders in realm1: all instances depend on dev-0")
	exits(t, 0, "status --check")
	c.join(1, "three", "com.orders.place", answerNothing)
	awaitOutput(t, "callees orders", "WampService orders in realm realm1: first, 3 instances", `active one\n`, `standby three\n`)
	awaitOutput(t, "events", `routine orders gained \w+, \w+ and \w+`)

	c.Routers[0].Close()
	// The pattern allows "joined", because a router that joined after recording began appears in the same incident.
	awaitOutput(t, "events", `failure (.*joined; )?dev-0 lost; orders moved .*to three`, "What the callers at .* noticed is missing")
	awaitOutput(t, "events orders --details", "three took over orders from", "one left orders at dev-0")
	awaitOutput(t, "events orders -o json", `"kind": "RouterLost"`)
	awaitOutput(t, "events another", "No events")
	awaitOutput(t, "events --since 1ns", "No events")
	exits(t, 1, "status --check")
	exits(t, 0, "call com.orders.place --address "+c.Routers[0].Address()+","+c.Routers[1].Address())
}

func TestEventsOfAProcedureReferToItsService(t *testing.T) {
	startServing(t, orders)
	for line, want := range map[string]bool{"com.orders.place": true, "com.orders.": true, "com.other": false, "orders": false} {
		code, out, stderr := execute(t, "", "events", line)
		if code != 0 || strings.Contains(out, "belongs to WampService orders") != want {
			t.Errorf("wamp events %s: exit code = %d, want 0 and a reference to the service = %t:\n%s%s", line, code, want, out, stderr)
		}
	}
}

func TestFailedCalls(t *testing.T) {
	c := startServing(t, orders)
	c.join(0, "one", "com.orders.place", func(context.Context, *client.Invocation) (any, error) { return nil, errors.New("no database") })
	c.join(1, "device", "com.device.read", answerNothing)
	awaitOutput(t, "calls --failed", "No such calls")
	at := " --address " + c.Routers[1].Address()
	exits(t, 1, "call com.orders.place"+at)
	exits(t, 1, "call com.device.raed"+at)
	awaitOutput(t, "calls --failed", `1 RuntimeError realm1 com.orders.place wamp.error.runtime_error \S+ one `, "com.device.raed: The nearest registered URI is com.device.read")
	awaitOutput(t, "calls --failed device -o json", `"cause": "UnknownURI"`, `"RuntimeError": 1`)
	awaitOutput(t, "calls --slow", "No such calls")
	awaitOutput(t, "status", "Notices: Realm realm1: com.device.raed is not registered", "2 procedures with callees, 1 of them not declared")
	awaitOutput(t, "callees com.device.read", `next device\n`)
	awaitOutput(t, "callees device.re", "similar procedures: com.device.read")
}

func TestCompletionsAndMistakes(t *testing.T) {
	c := startAdminCluster(t)
	callee := c.join(0, "canary-1", "com.billing.pay", answerNothing)
	c.join(1, "stable-1", "com.billing.pay", answerNothing)
	if _, err := callee.Subscribe(t.Context(), "com.news", nil); err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]string{
		"callees com.":           "com.billing.pay",
		"callees b":              "billing\n",
		"events b":               "billing\n",
		"calls com.":             "com.slow",
		"top com.":               "com.slow",
		"register com.":          "com.billing.pay",
		"subscribe com.":         "com.news",
		"switchover --service b": "billing\n",
		"switchover --to s":      "stable-1",
		"call --realm r":         "realm1",
	} {
		awaitOutput(t, "__complete "+line, want)
	}
	for _, command := range []string{"status", "sessions"} {
		for _, format := range []string{"text", "table", "json"} {
			exits(t, 0, command+" -o "+format)
		}
	}
	awaitOutput(t, "callees com.billing.pay", `in turn canary-1\n`, `in turn stable-1\n`)
	awaitOutput(t, "call x --realm typo --address "+c.Routers[0].Address()+","+c.Routers[1].Address(), `typo.*\n.*typo`)

	other := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(other, []byte("another"), 0o600); err != nil {
		t.Fatal(err)
	}
	awaitOutput(t, "status --admin-token-file "+other, "the router refused the token")
}
