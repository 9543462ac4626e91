package main

import (
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
)

const withLongLeases = `apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: orders}
spec: {clusterRef: {name: dev}, realm: realm1, procedures: [{uri: com.orders.place}], failover: {leaseDuration: 1m}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: greet}
spec: {clusterRef: {name: dev}, realm: realm1, uri: com.greet, invoke: first, failover: {leaseDuration: 1m}}
`

// The commands show that calls wait for a lease after the active instance of a service and of a procedure has disappeared
// without releasing its leases.
func TestCommandsShowThatCallsWaitForALease(t *testing.T) {
	const notice = "Calls wait until the lease of the previous instance ends"
	c := startServing(t, withLongLeases)
	uris := []string{"com.orders.place", "com.greet"}
	one := c.join(0, "one", "", nil)
	for _, instance := range []*client.Client{one, c.join(1, "two", "", nil)} {
		for _, uri := range uris {
			if _, err := instance.Register(t.Context(), uri, answerNothing, client.Options{"invoke": "first"}); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, uri := range uris {
		if _, err := one.Call(t.Context(), uri); err != nil {
			t.Fatal(err)
		}
		if _, err := one.Call(t.Context(), "wamp.service.lease", uri); err != nil {
			t.Fatal(err)
		}
	}
	awaitOutput(t, "status", `orders realm1 first 1 2 one \d+ Held`)
	if _, out, _ := execute(t, "", "status"); strings.Contains(out, notice) {
		t.Errorf("status has the notice while the holder of the lease is active:\n%s", out)
	}

	one.Close()
	awaitOutput(t, "status", `orders realm1 first 1 1 - - Awaited`, "Service orders in realm1: waiting for a lease "+notice, "com.greet in realm1: waiting for a lease "+notice)
	awaitOutput(t, "status -o json", `"active": "two", "lease": "Held"`)
	for _, name := range append(uris, "orders") {
		awaitOutput(t, "callees "+name, `waiting two\n`, notice)
		awaitOutput(t, "callees "+name+" -o json", `"calls": "active"`)
	}
}
