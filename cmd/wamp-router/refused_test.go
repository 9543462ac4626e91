package main

import (
	"bytes"
	"io"
	"strings"
	"testing"
)

// The systemd unit of each release starts a router only if check --config passes, and a router serves these files.
func TestValuesThatKubernetesRefusesDoNotStopTheUnit(t *testing.T) {
	const procedure = "---\napiVersion: wamp-operator.io/v1alpha1\nkind: WampProcedure\n"
	const spec = "spec: {clusterRef: {name: wamp}, realm: realm1, uri: com.pay, invoke: random, "
	for field, document := range map[string]string{
		"spec.traffic[0].percent": "metadata: {name: pay}\n" + spec + "traffic: [{instances: canary, percent: 0.5}]}",
		"spec.hold":               "metadata: {name: pay}\n" + spec + "hold: 500us}",
		"metadata.name":           "metadata: {name: Pay_Now}\n" + spec + "}",
	} {
		documents := file(t, "wamp.yaml", realm+procedure+document)
		configuration := file(t, "router.yaml", `{apiVersion: wamp-operator.io/v1alpha1, kind: RouterConfiguration,
  listen: "127.0.0.1:8080", admin: {listen: "127.0.0.1:8081"}, documents: ["`+documents+`"]}`)
		var out bytes.Buffer
		err := run(t.Context(), &out, "check", "--config", configuration)
		if err != nil || !strings.Contains(out.String(), "warning: "+documents) || !strings.Contains(out.String(), field) {
			t.Errorf("%s: check --config printed %q, and returned %v", field, out.String(), err)
		}
		err = run(t.Context(), io.Discard, "check", "--strict", "--config", configuration)
		if err == nil {
			t.Errorf("%s: check --strict --config passed", field)
		}
		err = run(t.Context(), io.Discard, "check", "-f", documents)
		if err == nil || !strings.Contains(err.Error(), field) {
			t.Errorf("%s: check -f returned %v", field, err)
		}
	}
}
