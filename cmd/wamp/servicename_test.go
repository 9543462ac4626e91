package main

import (
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// servicesAndTwin adds a service "twin", which has the name of the procedure "twin" but does not contain that procedure.
const servicesAndTwin = orders + `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: twin}
spec: {clusterRef: {name: dev}, realm: realm1, procedures: [{uri: com.twin.get}]}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: twin}
spec: {clusterRef: {name: dev}, realm: realm1, uri: twin, invoke: first}
`

func TestTopAndSwitchoverAcceptTheNameOfAService(t *testing.T) {
	c := startServing(t, servicesAndTwin)
	for _, uri := range []string{"com.orders.place", "com.twin.get", "twin"} {
		for _, name := range []string{"one", "two"} {
			if _, err := c.join(0, name, "", nil).Register(t.Context(), uri, answerNothing, client.Options{"invoke": "first"}); err != nil {
				t.Fatal(err)
			}
		}
		exits(t, 0, "call "+uri)
	}
	const once = " --count 1 --every 1ms"
	for _, test := range []struct {
		line string
		code int
		// The output must contain the text in has, and must not contain the text in lacks.
		has, lacks string
	}{
		{"top orders" + once, 0, "com.orders.", "twin"},
		{"top twin" + once, 0, "SESSION", "com.twin.get"},
		{"top orders --realm other" + once, 2, "neither registered nor declared in realm other", "CALLS/S"},
		{"top unknown" + once, 2, "neither registered nor declared", "CALLS/S"},
		{"switchover orders --to two", 0, "switched from one to two: com.orders.place", "twin"},
		{"switchover twin", 0, "switched from one to two: twin", "com.twin.get"},
		{"switchover orders --to nobody", 1, "nobody", "no registration"},
		{"switchover orders --match prefix", 1, "the realm has no registration orders", "switched"},
		{"switchover unknown", 1, "the realm has no registration unknown", "switched"},
		{"__complete top or", 0, "orders\n", "Error"},
	} {
		code, out, stderr := execute(t, "", strings.Fields(test.line)...)
		if code != test.code || !strings.Contains(out+stderr, test.has) || strings.Contains(out+stderr, test.lacks) {
			t.Errorf("wamp %s: got exit code %d, want %d with %q and without %q:\n%s%s", test.line, code, test.code, test.has, test.lacks, out, stderr)
		}
	}
}
