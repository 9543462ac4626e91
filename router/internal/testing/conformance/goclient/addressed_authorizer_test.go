package goclient_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// authorizedPool is a format string. Its arguments are the realm and a URI for which permissions decide instead of the authorizer.
const authorizedPool = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: back}
spec:
  clusterRef: {name: any}
  realm: back
  anonymous: {role: all}
  roles: [{name: all, permissions: [{uri: "", match: prefix, allow: [register]}]}]
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: pool}
spec:
  clusterRef: {name: any}
  realm: %s
  anonymous: {role: user}
  roles:
  - name: user
    authorizer: {procedure: authorize, realm: back}
    permissions:
    - {uri: echo, allow: [call, register]}
    - {uri: %s, allow: [call, register]}
`

// authorizerDelay is how long the authorizer of slowlyAuthorized takes.
const authorizerDelay = time.Second

// slowlyAuthorized registers a slow authorizer that allows everything. It returns a counter of the authorization requests for calls.
func slowlyAuthorized(t *testing.T, c *routertest.Cluster, cache bool) *atomic.Int32 {
	var asked atomic.Int32
	cfg := virtual(c, 0)
	cfg.Realm = "back"
	register(t, dial(t, cfg), "authorize", func(_ context.Context, call *client.Invocation) (any, error) {
		if call.Args()[2] == "call" {
			asked.Add(1)
			time.Sleep(authorizerDelay)
		}
		return map[string]any{"allow": true, "cache": cache}, nil
	})
	return &asked
}

// longestEcho calls echo again and again while do runs, and returns the longest time that a call has taken.
func longestEcho(t *testing.T, prober *client.Client, do func()) time.Duration {
	var longest time.Duration
	var done atomic.Bool
	var probing sync.WaitGroup
	probing.Go(func() {
		for !done.Load() {
			began := time.Now()
			if _, err := prober.Call(t.Context(), "echo"); err != nil {
				t.Errorf("calling echo: %v", err)
				return
			}
			longest = max(longest, time.Since(began))
			time.Sleep(authorizerDelay / 10)
		}
	})
	do()
	done.Store(true)
	probing.Wait()
	return longest
}

// Each request of CallAll needs two permissions. The router keeps reading the caller's YIELDs while it waits for the authorizer,
// and authorizes the calls to the individual workers concurrently.
func TestSlowAuthorizerDoesNotStallTheCallerOfAll(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	const workers = 10
	const requests = workers + 2 // There is one call for each worker, and two requests for the list of callees.
	for name, test := range map[string]struct {
		permitted string
		cache     bool
		questions int32
	}{
		"authorizer decides on the list and the procedure": {"other", false, 2 * requests},
		"authorizer decides on the list":                   {"work", false, requests},
		"authorizer decides on the procedure":              {wampext.FindCalleesProcedure, false, requests},
		"cached":                                           {"other", true, 2},
	} {
		t.Run(name, func(t *testing.T) {
			documents := fmt.Sprintf(authorizedPool, routertest.Realm, test.permitted)
			routertest.Run(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
				asked := slowlyAuthorized(t, c, test.cache)
				for i := range workers {
					joinPool(t, c, 0, fmt.Sprint("worker-", i), answersHash)
				}
				caller := dial(t, virtual(c, 0))
				register(t, caller, "echo", answersHash)
				longest := longestEcho(t, dial(t, virtual(c, 0)), func() {
					began := time.Now()
					outcomes, err := caller.CallAll(t.Context(), "work")
					// Listing the callees, calling the first worker and calling the other workers each wait for up to two answers
					// of the authorizer.
					if took := time.Since(began); err != nil || len(outcomes) != workers || took > 7*authorizerDelay {
						t.Errorf("after %v, CallAll returned %d outcomes and error %v, want %d outcomes within %v", took, len(outcomes), err, workers, 7*authorizerDelay)
					}
					for _, o := range outcomes {
						if o.Err != nil {
							t.Errorf("the call of instance %s failed: %v", o.Instance, o.Err)
						}
					}
					if _, err := caller.Call(t.Context(), wampext.FindCalleesProcedure, client.Kwargs{wampext.AddressedProcedureKey: "work"}); err != nil {
						t.Errorf("listing the callees with a keyword argument: %v", err)
					}
				})
				if longest > authorizerDelay/2 {
					t.Errorf("a YIELD of the caller has waited for %v, want at most %v", longest, authorizerDelay/2)
				}
				if asked.Load() != test.questions {
					t.Errorf("the authorizer got %d questions, want %d", asked.Load(), test.questions)
				}
			})
		})
	}
}
