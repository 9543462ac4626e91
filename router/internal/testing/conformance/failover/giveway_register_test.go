package failover_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// withSingleProcedure runs a test for each way in which suite.URI can have the policy single.
func withSingleProcedure(t *testing.T, test func(*testing.T, *routertest.Cluster)) {
	for name, document := range map[string]string{
		"undeclared":    "",
		"WampProcedure": routertest.Procedure(suite.URI, "invoke: single"),
		"WampService":   serviceWith("svc", "{uri: "+suite.URI+"}", "invoke: single"),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			routertest.Run(t, routertest.Config{Replicas: 3, Documents: routertest.OpenRealm + document}, test)
		})
	}
}

func TestRegisterThatWaitsForAVerdictDelaysNoOtherRequest(t *testing.T) {
	t.Parallel()
	const other = "other.uri"
	withSingleProcedure(t, func(t *testing.T, c *routertest.Cluster) {
		holder := joinHosted(t, c, 0, "tcp", "old")
		must.Succeed(t, holder.register("single"))
		bystander := c.Join(2)
		must.Value(bystander.Register(other, nil, func(m *wamptest.Message) { bystander.Yield(m) }))
		rival := c.Join(1)
		registerAndGoOn := func() {
			t.Helper()
			askedAt := time.Now()
			rival.StartRegister(suite.URI, nil, nil)
			must.Value(rival.Call(other))
			must.Value(rival.Publish(other, nil))
			must.Value(rival.Subscribe(other, func(*wamptest.Message) {}))
			if took := time.Since(askedAt); took > 50*time.Millisecond {
				t.Errorf("the requests after the REGISTER took %v, want at most 50 ms", took)
			}
		}
		registerAndGoOn()
		registerAndGoOn() // this REGISTER waits for the first
		time.Sleep(3 * time.Second)
		holder.loseHost()
		registerAndGoOn()
	})
}

func TestCallFindsTheRegistrationOfItsSessionThatHasWaitedForAVerdict(t *testing.T) {
	t.Parallel()
	withSingleProcedure(t, func(t *testing.T, c *routertest.Cluster) {
		holder := joinHosted(t, c, 0, "tcp", "old") // the verdict on a callee that cannot be pinged takes a second
		must.Succeed(t, holder.register("single"))
		heir := c.Join(1)
		heir.StartRegister(suite.URI, nil, func(m *wamptest.Message) { heir.Yield(m, "new") })
		reply := heir.StartCall(suite.URI)
		time.Sleep(400 * time.Millisecond)
		holder.Kill()
		time.Sleep(3 * time.Second)
		wantOutcomeNow(t, reply, "new")
	})
}

func TestCallWaitsNoLongerThanASecondForAVerdict(t *testing.T) {
	t.Parallel()
	withSingleProcedure(t, func(t *testing.T, c *routertest.Cluster) {
		startHosted(t, c, 0, "old", "single").loseHost()
		heir := c.Join(1)
		askedAt := time.Now()
		heir.StartRegister(suite.URI, nil, nil)
		heir.StartCall(suite.URI)
		must.Value(heir.Publish("other.uri", nil))
		if took := time.Since(askedAt); took > 1100*time.Millisecond {
			t.Errorf("the publication after the call took %v, want about a second", took)
		}
	})
}
