package main

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"
)

// check --config only warns about values that Kubernetes would reject. Routers serve such files, and each release's systemd
// unit starts a router only if that check passes.
func TestValuesThatKubernetesRefusesDoNotStopTheUnit(t *testing.T) {
	const procedure = "---\napiVersion: wamp-operator.io/v1alpha1\nkind: WampProcedure\n"
	const spec = "spec: {clusterRef: {name: wamp}, realm: realm1, uri: com.pay, invoke: random, "
	for _, c := range []struct {
		field, document string
		misread         bool
	}{
		{"spec.traffic[0].percent", "metadata: {name: pay}\n" + spec + "traffic: [{instances: canary}]}", true},
		{"spec.hold", "metadata: {name: pay}\n" + spec + "hold: 500us}", false},
		{"spec.rotation", "metadata: {name: pay}\n" + spec + `rotation: ""}`, false},
		{"metadata.name", "metadata: {name: get_user}\n" + spec + "}", false},
	} {
		field := c.field
		documents := file(t, "wamp.yaml", realm+procedure+c.document)
		configuration := file(t, "router.yaml", `{apiVersion: wamp-operator.io/v1alpha1, kind: RouterConfiguration,
  listen: "127.0.0.1:8080", admin: {listen: "127.0.0.1:8081"}, documents: ["`+documents+`"]}`)
		var out bytes.Buffer
		err := run(t.Context(), &out, "check", "--config", configuration)
		if err != nil || !strings.Contains(out.String(), "warning: "+documents) || !strings.Contains(out.String(), field) {
			t.Errorf("%s: check --config printed %q, and returned %v; want success and a warning about the field", field, out.String(), err)
		}
		err = run(t.Context(), io.Discard, "check", "--strict", "--config", configuration)
		if err == nil {
			t.Errorf("%s: check --strict --config passed, want an error", field)
		}
		out.Reset()
		err = run(t.Context(), &out, "check", "-f", documents)
		if (err != nil) != c.misread || !strings.Contains(fmt.Sprint(out.String(), err), field) {
			t.Errorf("%s: check -f printed %q, and returned %v; want the field named, and failure = %t", field, out.String(), err, c.misread)
		}
	}
}
