package failover_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func clusterYAML(policy string) string {
	return "apiVersion: wamp-operator.io/v1alpha1\nkind: WampCluster\nmetadata: {name: dev}\nspec: {replicas: 3, partitionPolicy: " + policy + "}\n---\n"
}

// With partitionPolicy: Majority, a replica that is left alone refuses registrations and roundrobin calls, and reports the minority
// in /readyz and in its state. Calls that need no other replica still succeed. The replica becomes ready again when a majority is
// back, or when the policy changes to AllSides.
func TestRouterInTheMinorityIsNotReadyAndRefusesRegistrations(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	folder := t.TempDir()
	write := func(policy string) {
		t.Helper()
		path := filepath.Join(folder, "docs.yaml")
		if err := os.WriteFile(path+"~", []byte(clusterYAML(policy)+suite.RealmYAML("realm1", suite.Everything)), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(path+"~", path); err != nil {
			t.Fatal(err)
		}
	}
	write("Majority")
	dev := suite.Start(t, 3, func(c *router.DevConfig) { c.Documents = []string{folder} })
	left := dev.Routers[0]
	if code, body := suite.Get(t, left, "/readyz"); code != 200 || left.State().Minority {
		t.Fatalf("with all replicas, /readyz returned %d %s, want 200 and no minority in the state", code, body)
	}
	c := suite.Join(t, dev, 0)
	for uri, policy := range map[string]string{"com.example.rotate": "roundrobin", "com.example.random": "random"} {
		if _, err := c.Register(uri, map[string]any{"invoke": policy}, func(m *wamptest.Message) { c.Yield(m) }); err != nil {
			t.Fatal(err)
		}
	}

	dev.Routers[1].Close()
	dev.Routers[2].Close()
	alone := func() {
		t.Helper()
		suite.Eventually(t, "the replica says that it is in the minority", func() bool { return left.State().Minority })
		code, body := suite.Get(t, left, "/readyz")
		if want := "the router cannot reach more than half of the 3 routers"; code != 503 || !strings.Contains(body, want) || left.State().Ready {
			t.Errorf("in the minority, /readyz returned %d %s, want 503 with %q and a state that is not ready", code, body, want)
		}
	}
	alone()
	// A replica in the minority ends the session of a client that it has refused, so these requests use new sessions.
	if _, err := suite.Join(t, dev, 0).Register("com.example.late", nil, nil); wamptest.URI(err) != wamp.ErrUnavailable || !strings.Contains(err.Error(), "partitionPolicy is Majority") {
		t.Errorf("REGISTER in the minority: got error %v, want unavailable that names the partitionPolicy", err)
	}
	if _, err := suite.Join(t, dev, 0).Call("com.example.rotate"); wamptest.URI(err) != wamp.ErrUnavailable {
		t.Errorf("roundrobin call in the minority: got error %v, want %v", err, wamp.ErrUnavailable)
	}
	if _, err := c.Call("com.example.random"); err != nil {
		t.Errorf("calling a procedure with policy random in the minority: %v", err)
	}

	dev.Routers = dev.Routers[:1]
	late := suite.LateReplica(t, dev, "late", suite.Logger(), func(c *v1alpha1.RouterConfiguration) { c.Documents = []string{folder} })
	suite.Eventually(t, "two of three are a majority", func() bool { return left.State().Ready && late.State().Ready })
	if _, err := c.Register("com.example.late", map[string]any{"invoke": "random"}, func(m *wamptest.Message) { c.Yield(m) }); err != nil {
		t.Errorf("a registration in the majority: unexpected error: %v", err)
	}
	if _, err := c.Call("com.example.rotate"); err != nil {
		t.Errorf("calling a roundrobin procedure in the majority: %v", err)
	}

	late.Close()
	alone()
	write("AllSides")
	suite.Eventually(t, "ready without a majority", func() bool { s := left.State(); return s.Ready && !s.Minority })
	if _, err := c.Call("com.example.rotate"); err != nil {
		t.Errorf("calling a roundrobin procedure on a lone replica: %v", err)
	}
}
