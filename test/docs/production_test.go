package docs

import (
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/config"
)

// tickets is the Secret that production.md has the reader create.
const tickets = `
---
apiVersion: v1
kind: Secret
metadata: {name: example-tickets}
stringData: {greeter: first ticket, web: second ticket, admin: third ticket}
`

// Routers serve the manifest of production.md, and its roles allow what the example programs do and no more.
func TestRolesOfTheManifestForProduction(t *testing.T) {
	t.Parallel()
	if !strings.Contains(read(t, "production.md"), "example-tickets --from-file=greeter --from-file=web --from-file=admin") {
		t.Error("production.md does not create the Secret that this test assumes")
	}
	docs, err := config.ParseDocuments("production.yaml", []byte(read(t, "../examples/production.yaml")+tickets))
	if err != nil {
		t.Fatal(err)
	}
	if len(docs.Services) != 1 || !new(docs.Services[0].Spec.ProcedureSpec()).Exclusive(docs.Cluster.Spec.PartitionPolicy) {
		t.Error("the manifest has no exclusive service")
	}
	realm := auth.CompileWith(docs.Realms[0], auth.Options{Secret: docs.Secret})
	if problems := realm.Problems(); len(problems) > 0 {
		t.Errorf("compiling the realm reported %v, want no problems", problems)
	}
	for _, c := range []struct {
		role   string
		action auth.Action
		uri    string
		want   bool
	}{
		{"service", auth.Register, "com.example.greet", true},
		{"service", auth.Publish, "com.example.greeting", true},
		{"service", auth.Call, "com.example.greet", true},
		{"service", auth.Subscribe, "wamp.service.on_active", true},
		{"caller", auth.Call, "com.example.greet", true},
		{"caller", auth.Register, "com.example.greet", false},
		{"caller", auth.Call, "wamp.registration.switchover", false},
		{"admin", auth.Call, "wamp.registration.switchover", true},
		{"admin", auth.Call, "wamp.session.rebalance", true},
		{"admin", auth.Call, "wamp.session.kill_by_authid", true},
		{"admin", auth.Subscribe, "wamp.registration.on_register", true},
		{"admin", auth.Register, "com.example.greet", false},
	} {
		if got := realm.Role(c.role).Allows(c.action, c.uri); got != c.want {
			t.Errorf("role %s, action %v, URI %s: allowed is %t, want %t", c.role, c.action, c.uri, got, c.want)
		}
	}
}
