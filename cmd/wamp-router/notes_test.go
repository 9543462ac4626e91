package main

import (
	"os"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/config"
)

// routerFile writes a configuration that has the given limits and causes no warnings, and a peers file of the kind peersKind.
func routerFile(t *testing.T, limits, peersKind string) string {
	t.Helper()
	const version = "apiVersion: wamp-operator.io/v1alpha1\n"
	realm := file(t, "realm.yaml", version+`kind: WampRealm
metadata: {name: shop}
spec: {clusterRef: {name: shop}, realm: shop, anonymous: {role: backend}, roles: [{name: backend}]}
---
`+version+`kind: WampCluster
metadata: {name: shop}
`)
	path := file(t, "router.yaml", version+`kind: RouterConfiguration
listen: 127.0.0.1:8080
admin: {listen: "127.0.0.1:9090"}
cluster: {name: shop, gossip: "127.0.0.1:7946", links: "127.0.0.1:7947"}
documents: [`+realm+"]\nlimits: "+limits)
	if err := os.WriteFile(config.PeersFile(path), []byte(version+"replicas: 3\nkind: "+peersKind), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestCheckAndServeNoteWhatIsMisread(t *testing.T) {
	for _, c := range []struct{ limits, kind, want string }{
		{"{messagesPerSecond: 1e3, connections: 5.0}", "RouterPeers", ""},
		{"{}", "RouterPeer", "peers.yaml:3: the kind RouterPeer is not RouterPeers"},
	} {
		path := routerFile(t, c.limits, c.kind)
		var out strings.Builder
		err := run(t.Context(), &out, "check", "--strict", "--config", path)
		if err != nil || !strings.Contains(out.String(), c.want) {
			t.Errorf("%+v: check returned %v, want success and %q:\n%s", c, err, c.want, &out)
		}
		if log := warningsOfServe(t, path); !strings.Contains(log, c.want) || c.want == "" && log != "" {
			t.Errorf("%+v: serve logs %q, want %q", c, log, c.want)
		}
	}
}

func TestCheckOfRateExemptions(t *testing.T) {
	for role, want := range map[string]string{
		"{realm: shop, role: backend}": "",
		"{realm: shop, role: backnd}":  "the role backnd of the realm shop",
		"{realm: '*', role: backend}":  "the role backend of the realm *",
		"{role: backend}":              "limits.rateExempt.roles[0]",
		"":                             "limits.rateExempt.roles",
	} {
		var out strings.Builder
		err := run(t.Context(), &out, "check", "--strict", "--config", routerFile(t, "{rateExempt: {roles: ["+role+"]}}", "RouterPeers"))
		if err != nil {
			out.WriteString(err.Error())
		}
		if (err != nil) != (want != "") || !strings.Contains(out.String(), want) {
			t.Errorf("%s: output of check = %q, want %q", role, &out, want)
		}
	}
}
