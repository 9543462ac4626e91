//go:build unix

package oracle

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/namehash"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// twoOfEach lists two routers of each release. That covers every mixed placement of caller, owner and callee on three
// different routers.
var twoOfEach = []release{previous, previous, current, current}

var sharedPolicies = map[string]string{
	"first":      "invoke: first",
	"roundrobin": "invoke: roundrobin",
	"leastbusy":  "invoke: roundrobin, selection: {by: LeastBusy}",
	"key":        "invoke: roundrobin, selection: {by: Key, whenBusy: Wait}",
}

const (
	// sharedCallTime is how long a callee works on a call.
	sharedCallTime = 30 * ms
	// openPerCaller is how many calls each caller keeps open.
	openPerCaller = 3
	// resultsPerProcedure is the number of results after which the shares are compared.
	resultsPerProcedure = 80
)

// saturatedProcedure is a saturated procedure with one caller at each router. All callers offer the same load.
type saturatedProcedure struct {
	uri     string
	owner   int
	callees []int // the router of each callee
	total   atomic.Int32
	results []atomic.Int32 // number of results that the caller at each router got
}

// TestMixedReleasesStarveNoCaller checks that callers at routers of both releases get a fair share of a saturated
// procedure, whichever release has the callees and the owner. It compares numbers of results, so it does not depend on
// the speed of the machine.
func TestMixedReleasesStarveNoCaller(t *testing.T) {
	needReleases(t)
	documents := routertest.OpenRealm
	for name, fields := range sharedPolicies {
		for i := range namesPerPolicy {
			documents += routertest.Procedure(sharedURI(name, i), fields+", concurrency: 1, enforcement: Override")
		}
	}
	cluster := startProcesses(t, programs(twoOfEach), documents, nil)
	var saturatedProcedures []*saturatedProcedure
	for name := range sharedPolicies {
		owned := urisByOwner(cluster, name)
		for owner := range twoOfEach {
			for i, callees := range [][]int{{0}, {2}, {0, 2}} {
				if i >= len(owned[owner]) {
					t.Fatalf("r%d owns only %d of %d procedures", owner, len(owned[owner]), namesPerPolicy)
				}
				saturatedProcedures = append(saturatedProcedures, &saturatedProcedure{
					uri: owned[owner][i], owner: owner, callees: callees, results: make([]atomic.Int32, len(twoOfEach)),
				})
			}
		}
	}
	var running sync.WaitGroup
	for _, c := range saturatedProcedures {
		c.start(t, cluster, &running)
	}
	running.Wait()
	for _, c := range saturatedProcedures {
		c.check(t)
	}
}

// namesPerPolicy is the number of procedures per policy. It is large enough for each router to own some.
const namesPerPolicy = 100

func sharedURI(policy string, i int) string { return fmt.Sprintf("app.%s%d", policy, i) }

// urisByOwner returns the declared URIs of a policy that each router owns.
func urisByOwner(cluster *processCluster, policy string) map[int][]string {
	var hashes []uint64
	for i := range cluster.Size() {
		hashes = append(hashes, registry.HashOf(member.ID(cluster.state(i).Router.Member)))
	}
	owned := map[int][]string{}
	for i := range namesPerPolicy {
		uri := sharedURI(policy, i)
		slot := registry.SlotOf(namehash.RegistrationID(routertest.Realm, wamp.Exact, uri))
		owner := 0
		for router, hash := range hashes {
			if registry.Score(hash, slot) > registry.Score(hashes[owner], slot) {
				owner = router
			}
		}
		owned[owner] = append(owned[owner], uri)
	}
	return owned
}

func (c *saturatedProcedure) start(t *testing.T, cluster *processCluster, running *sync.WaitGroup) {
	join := func(router int) *wamptest.Client {
		return wamptest.Join(t, "tcp://"+cluster.Address(router), routertest.Realm, wamp.MessagePack)
	}
	for _, router := range c.callees {
		callee := join(router)
		_, err := callee.Register(c.uri, nil, func(m *wamptest.Message) {
			time.AfterFunc(sharedCallTime, func() { callee.Yield(m) })
		})
		if err != nil {
			t.Fatalf("registering %s: %v", c.uri, err)
		}
	}
	var callers []*wamptest.Client
	for router := range twoOfEach {
		callers = append(callers, join(router))
	}
	for range openPerCaller {
		for router, caller := range callers {
			running.Go(func() { c.callUntilOver(t, caller, router) })
		}
	}
}

func (c *saturatedProcedure) callUntilOver(t *testing.T, caller *wamptest.Client, router int) {
	for {
		_, answer := caller.StartOptions(c.uri, map[string]any{"rkey": "same"}, nil)
		if _, err := caller.Await(answer); err != nil {
			t.Errorf("%v: a call at r%d failed: %v", c, router, err)
			return
		}
		if c.total.Add(1) > resultsPerProcedure {
			return
		}
		c.results[router].Add(1)
	}
}

// check fails if a caller has less than half of the results of the busiest one.
func (c *saturatedProcedure) check(t *testing.T) {
	var shares []int32
	for i := range c.results {
		shares = append(shares, c.results[i].Load())
	}
	report := t.Logf
	if 2*slices.Min(shares) < slices.Max(shares) {
		report = t.Errorf
	}
	report("%v: the callers at %v got %v results", c, twoOfEach, shares)
}

func (c *saturatedProcedure) String() string {
	var callees []string
	for _, router := range c.callees {
		callees = append(callees, fmt.Sprintf("r%d (%s)", router, twoOfEach[router]))
	}
	return fmt.Sprintf("%s, owner r%d (%s), callees at %s", c.uri, c.owner, twoOfEach[c.owner], strings.Join(callees, " and "))
}
