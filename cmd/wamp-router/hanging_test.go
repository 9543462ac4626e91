package main

import (
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/config"
)

func TestCheckNotesCallsThatCanHang(t *testing.T) {
	const procedure = `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: pay}
spec: {clusterRef: {name: wamp}, realm: realm1, uri: com.example.pay, `
	const service = `
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: billing}
spec: {clusterRef: {name: wamp}, realm: realm1, procedures: [{uri: com.example., match: prefix}]}`
	for rest, want := range map[string]bool{
		"invoke: first}":                                 true,
		"invoke: last}":                                  true,
		"invoke: roundrobin}":                            true,
		"invoke: random, idempotent: true}":              true,
		"invoke: single}":                                false,
		"invoke: roundrobin, failover: {}}":              false,
		"invoke: first, timeout: 30s}":                   false,
		"invoke: first}" + service:                       false,
		`invoke: random, http: {url: "https://a.test"}}`: false,
	} {
		var out strings.Builder
		args := []string{"check", "-f", file(t, "pay.yaml", realm+procedure+rest+"\n")}
		if want {
			args = append(args, "--strict")
		}
		err := run(t.Context(), &out, args...)
		if err != nil || strings.Contains(out.String(), "note: WampProcedure pay: if a callee's node is lost") != want {
			t.Errorf("%s: check returned %v, want success and a note about a lost node = %t:\n%s", rest, err, want, &out)
		}
	}
}

func TestSamplesHaveNoCallsThatCanHang(t *testing.T) {
	for _, folder := range []string{"", "people", "failover"} {
		docs, err := config.LoadDocuments([]string{"../../config/samples/" + folder})
		if err != nil {
			t.Fatal(err)
		}
		if notes := hangingCallNotes(docs); len(notes) > 0 {
			t.Errorf("config/samples/%s has the notes %q, want none", folder, notes)
		}
	}
}
