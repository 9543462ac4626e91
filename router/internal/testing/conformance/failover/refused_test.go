package failover_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

func TestAdminAPIListsRefusedRegistrationsWithTheirReasons(t *testing.T) {
	t.Parallel()
	documents := `apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1}
spec:
  clusterRef: {name: test}
  realm: realm1
  anonymous: {role: guest}
  roles: [{name: guest, permissions: [{uri: com., match: prefix, allow: [register]}]}]
` + routertest.Procedure("com.example.add", "invoke: first") + prefixServiceWith("first", "{uri: svc.a}", "")
	routertest.Run(t, routertest.Config{Replicas: 1, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		callee := c.JoinWith(0, map[string]any{})
		for _, uri := range []string{"com.example.add", "svc.b", "org.undeclared", "com.example.add"} {
			_, err := callee.Register(uri, map[string]any{"invoke": "random"}, nil)
			if err == nil {
				t.Fatalf("registering %s succeeded, want a refusal", uri)
			}
			time.Sleep(2 * time.Second)
		}
		// A repeated refusal does not refresh its entry in the state, so the entry of com.example.add must be the older one.
		var state v1alpha1.RouterState
		err := json.Unmarshal([]byte(c.Admin(0, "/v1/state")), &state)
		if err != nil {
			t.Fatal(err)
		}
		got := state.Router.RefusedRegistrations
		if len(got) != 2 || got[0].URI != "svc.b" || got[0].Service == "" || !strings.Contains(got[0].Reason, `"guest" may not register`) ||
			got[1].URI != "com.example.add" || !strings.Contains(got[1].Reason, "first") {
			t.Errorf("refused registrations = %+v, want svc.b for its permission and then com.example.add for its policy", got)
		}
	})
}
