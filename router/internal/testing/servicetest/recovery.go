package servicetest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// The procedures of a Recovery. All but secondURI belong to its main service.
const (
	mainURI = "svc.a"
	// revocableURI is registered by all instances, unless an edit has removed its permission.
	revocableURI = "svc.b"
	// futureURI is listed by an edit, although the instances may never register it.
	futureURI = "svc.future"
	// debugURI is registered only by a visitor, which is a short session of a role that may register everything.
	debugURI = "svc.debug"
	// secondURI has a declaration of its own, and the same sessions.
	secondURI = "other.a"
)

const (
	workerRole = "worker"
	// plainProcedure is the home of a procedure whose WampProcedure has no failover.
	plainProcedure = "(plain WampProcedure)"
	// hangTimeout is the timeout of the declarations that detect hung handlers.
	hangTimeout = 500 * time.Millisecond
)

// Recovery is a scenario in which one instance stays healthy, while edits, orders and faults come and go.
type Recovery struct {
	// Scenario has the programs and policies. It has no steps.
	Scenario *Scenario

	// healthy is the instance that is never drained, and never hangs or crashes.
	healthy string
	// byPrefix and byList report how the main service selects its procedures. At least one is set.
	byPrefix, byList bool
	first            manifest
}

// manifest is one version of the documents of a Recovery.
type manifest struct {
	main, second settings
	// listsFuture reports that the main service lists futureURI.
	listsFuture bool
	// permitsPrefix reports that workerRole may register the prefix of the main service, and revokes that it may not register
	// revocableURI.
	permitsPrefix, revokes bool
}

// settings are the fields of one WampService or WampProcedure.
type settings struct {
	home      string
	exclusive bool
	prefer    []string
	// drained is the name of an instance, or empty.
	drained                                    string
	finishWithin, failbackAfter, leaseDuration time.Duration
	// ejection is 0 without timeout and outlierDetection.
	ejection time.Duration
}

// GenerateRecovery returns the recovery of a seed.
func GenerateRecovery(seed uint64) *Recovery {
	random := rand.New(rand.NewPCG(seed, 4))
	s := &Scenario{
		Kind:     Splits,
		Majority: random.IntN(2) == 0,
		seed:     seed,
		invoke:   pick(random, []string{"first", "first", "first", "first", "last", "roundrobin"}),
		jobs:     pick(random, [][]string{nil, {mainURI}, {mainURI}}),
	}
	s.first.invoke = s.invoke
	names := []string{"east-0", "east-1", "west"}
	for _, index := range random.Perm(len(names)) {
		s.programs = append(s.programs, program{names[index], []string{mainURI, revocableURI, secondURI}})
	}
	r := &Recovery{Scenario: s, healthy: pick(random, []string{"west", "west", "east-1"}), byPrefix: random.IntN(3) > 0}
	r.byList = !r.byPrefix || random.IntN(2) == 0
	r.first.permitsPrefix = random.IntN(3) == 0
	r.first.main = r.someSettings(random, "red")
	homes := []string{"green", plainProcedure}
	if s.hasStandbys() {
		homes = append(homes, wampProcedure)
	}
	r.first.second = r.someSettings(random, pick(random, homes))
	return r
}

// someSettings draws finishWithin, the ejection and failbackAfter from one range, so that they come in each order.
func (r *Recovery) someSettings(random *rand.Rand, home string) settings {
	s := settings{home: home}
	if home == plainProcedure {
		s.finishWithin = 20 * time.Second // the default
		return s
	}
	someTime := func() time.Duration { return anyMagnitude(random, time.Second, 6*time.Second) }
	s.finishWithin = someTime()
	s.leaseDuration = pick(random, []time.Duration{time.Second, 2 * time.Second})
	if !r.Scenario.hasStandbys() {
		return s
	}
	s.exclusive = random.IntN(2) == 0
	s.failbackAfter = pick(random, []time.Duration{0, someTime(), someTime(), 30 * time.Second, 720 * time.Hour})
	s.prefer = pick(random, [][]string{nil, nil, {"east-*"}, {"east-*", "west"}, {"east-1", "east-0"}, {"west"}})
	if random.IntN(2) == 0 {
		s.ejection = someTime()
	}
	return s
}

// settingsOf returns the settings that apply to a procedure.
func (m *manifest) settingsOf(uri string) *settings {
	if uri == secondURI {
		return &m.second
	}
	return &m.main
}

// Documents returns the documents that the routers serve at the start.
func (r *Recovery) Documents(replicas int) string { return r.documents(r.first, replicas) }

func (r *Recovery) documents(m manifest, replicas int) string {
	documents := routertest.OpenRealm + fmt.Sprintf("    - {name: %s, permissions: [%s]}\n", workerRole, m.permissions())
	if r.Scenario.Majority {
		documents += document("WampCluster", "test", fmt.Sprintf("replicas: %d, partitionPolicy: Majority", replicas))
	}
	var entries []string
	if r.byPrefix {
		entries = append(entries, "{uri: svc., match: prefix}")
	}
	if r.byList {
		entries = append(entries, "{uri: "+mainURI+"}", "{uri: "+revocableURI+"}")
	}
	if m.listsFuture {
		entries = append(entries, "{uri: "+futureURI+"}")
	}
	documents += document("WampService", m.main.home, r.spec(m.main)+", procedures: ["+strings.Join(entries, ", ")+"]")
	if slices.Contains(serviceNames, m.second.home) {
		return documents + document("WampService", m.second.home, r.spec(m.second)+", procedures: [{uri: "+secondURI+"}]")
	}
	return documents + document("WampProcedure", secondURI, r.spec(m.second)+", uri: "+secondURI)
}

// permissions returns the permissions of workerRole.
func (m *manifest) permissions() string {
	permission := func(uri, action string) string { return fmt.Sprintf("{uri: %s, allow: [%s]}", uri, action) }
	all := []string{permission(mainURI, "register"), permission(secondURI, "register"), permission(futureURI, "call")}
	if m.revokes {
		all = append(all, permission(revocableURI, "call"))
	} else {
		all = append(all, permission(revocableURI, "register"))
	}
	if m.permitsPrefix {
		all = append(all, "{uri: svc., match: prefix, allow: [register]}")
	}
	return strings.Join(all, ", ")
}

// spec returns the fields that a WampService and a WampProcedure have in common.
func (r *Recovery) spec(s settings) string {
	spec := "clusterRef: {name: test}, realm: realm1, hold: 1s, invoke: " + r.Scenario.invoke + declaration{drained: s.drained}.traffic()
	if s.home == plainProcedure {
		return spec
	}
	if s.ejection > 0 {
		spec += fmt.Sprintf(", timeout: %v, outlierDetection: {consecutiveFailures: 2, baseEjectionTime: %[2]v, maxEjectionTime: %[2]v}", hangTimeout, s.ejection)
	}
	failover := fmt.Sprintf("finishWithin: %v, leaseDuration: %v", s.finishWithin, s.leaseDuration)
	if r.Scenario.hasStandbys() {
		failover += fmt.Sprintf(", exclusive: %t", s.exclusive)
	}
	if s.prefer != nil {
		failover += fmt.Sprintf(", failbackAfter: %v, prefer: ['%s']", s.failbackAfter, strings.Join(s.prefer, "', '"))
	}
	return spec + ", failover: {" + failover + "}"
}
