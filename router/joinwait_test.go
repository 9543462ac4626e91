package router_test

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/client"
)

const numberedRealm = `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm%[1]d}
spec: {clusterRef: {name: demo}, realm: realm%[1]d, anonymous: {role: guest}, roles: [{name: guest}]}
`

// A login waits until the router has loaded its documents, because a client can reconnect to a restarted router before that.
func TestLoginWaitsForTheFirstDocuments(t *testing.T) {
	var realms []byte
	for i := range 50 {
		realms = fmt.Appendf(realms, numberedRealm, i)
	}
	file := filepath.Join(t.TempDir(), "realms.yaml")
	if err := os.WriteFile(file, realms, 0o600); err != nil {
		t.Fatal(err)
	}
	configuration := &v1alpha1.RouterConfiguration{Listen: "127.0.0.1:0", Documents: []string{file}}
	configuration.Admin.Listen = "127.0.0.1:0"
	r, err := router.Start(router.Config{Configuration: configuration, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	c, err := client.Dial(t.Context(), client.Config{Addresses: []string{"ws://" + r.Address() + "/ws"}, Realm: "realm1"})
	if err != nil {
		t.Fatal(err)
	}
	c.Close()
}
