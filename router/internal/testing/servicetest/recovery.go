package servicetest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// These constants are the procedures of a Recovery. All but secondURI belong to its main service, and so does
// addedProcedure.
const (
	mainURI = "svc.a"
	// revocableURI is registered by the first release, unless an edit has removed its permission.
	revocableURI = "svc.b"
	// futureURI is a procedure that an edit adds to the WampService, although the instances may never register it.
	futureURI = "svc.future"
	// debugURI is registered only by a visitor, which is a short session of a role that may register everything.
	debugURI = "svc.debug"
	// secondURI is declared separately from the main service, but the same sessions serve it.
	secondURI = "other.a"
)

// These variables list the procedures that each release of the application registers.
var (
	firstRelease    = []string{mainURI, secondURI, revocableURI}
	extendedRelease = []string{mainURI, secondURI, revocableURI, addedProcedure}
	renamedRelease  = []string{mainURI, secondURI, addedProcedure}
)

// preferences are the values that a Recovery uses for failover.prefer.
var preferences = [][]string{nil, nil, {"east-*"}, {"east-*"}, {"east-*", "west*"}, {"east-1*", "east-0*"}, {"east-0*"}, {"west*"}, {"*"}}

const (
	workerRole = "worker"
	// plainProcedure is the value of settings.home for a WampProcedure without failover.
	plainProcedure = "(plain WampProcedure)"
	// hangTimeout is the timeout of the declarations that detect hung handlers.
	hangTimeout         = 500 * time.Millisecond
	defaultFinishWithin = 20 * time.Second
)

// Recovery is a scenario in which one instance stays healthy during edits, switchovers and faults.
type Recovery struct {
	// Scenario has the programs and policies. It has no steps.
	Scenario *Scenario
	Replicas int
	// HasLongTimers is true if leases, and the time until a faulty instance fails, can last for minutes. Few seeds set
	// it, because such runs are slow.
	HasLongTimers bool

	// healthy is the program that is never drained or replaced, and never hangs or crashes.
	healthy string
	// renames is true if a program gets a new instance name at each restart.
	renames bool
	// failsWithin is the longest time from the start of work to a failure. restartsWithin is the longest time from a crash to the restart.
	failsWithin, restartsWithin time.Duration
	// byPrefix and byList report how the main service selects its procedures. At least one is set.
	byPrefix, byList bool
	first            manifest
}

// manifest is one version of the documents of a Recovery.
type manifest struct {
	main, second settings
	// listsFuture is true if the main service lists futureURI.
	listsFuture bool
	// permitsPrefix is true if workerRole may register the prefix of the main service. revokes is true if workerRole
	// may not register revocableURI.
	permitsPrefix, revokes bool
	// until is, for a manifest that was replaced, the last time at which it may have an effect at some router.
	until time.Duration
}

// settings are the fields of one WampService or WampProcedure.
type settings struct {
	home      string
	exclusive bool
	prefer    []string
	// drained and canary are names of programs, or empty. The field percent is the canary's share of a pool's calls.
	drained, canary                                          string
	percent                                                  int
	finishWithin, failbackAfter, leaseDuration, returnWithin time.Duration
	// ejection is how long outlierDetection ejects a callee. If it is 0, the declaration has no timeout and no outlierDetection.
	ejection time.Duration
}

// GenerateRecovery returns the Recovery scenario that a seed generates.
func GenerateRecovery(seed uint64) *Recovery {
	random := rand.New(rand.NewPCG(seed, 4))
	s := &Scenario{
		Kind:     Crashes,
		Majority: random.IntN(3) == 0,
		seed:     seed,
		first:    declaration{invoke: pick(random, []string{"first", "first", "first", "first", "first", "last", "last", "single", "roundrobin", "roundrobin", "random"})},
		jobs:     pick(random, [][]string{nil, {mainURI}, {mainURI}, {mainURI}, {secondURI}}),
		longWork: random.IntN(2) == 0,
	}
	uris := firstRelease
	// With single, the main service gets only one procedure. Otherwise two instances could each register a part of it.
	if s.first.invoke == "single" {
		uris = []string{mainURI, secondURI}
	}
	names := []string{"east-0", "east-1", "west", "north"}[:pick(random, []int{3, 3, 4})]
	for _, index := range random.Perm(len(names)) {
		s.programs = append(s.programs, program{names[index], uris})
	}
	r := &Recovery{
		Scenario: s, Replicas: pick(random, []int{1, 2, 2, 3, 3}), HasLongTimers: random.IntN(16) == 0,
		healthy: pick(random, []string{"west", "west", "east-1"}), renames: random.IntN(2) == 0, byList: s.first.invoke != "single" && random.IntN(2) == 0,
	}
	r.byPrefix = !r.byList || random.IntN(2) == 0
	r.first.permitsPrefix = random.IntN(3) == 0
	r.first.main = r.someSettings(random, "red")
	home := pick(random, []string{"green", plainProcedure, wampProcedure})
	if !s.first.elects(home) || (home == plainProcedure && slices.Contains(s.jobs, secondURI)) {
		home = "green"
	}
	r.first.second = r.someSettings(random, home)
	r.failsWithin = r.someTime(random, time.Millisecond, 5*time.Second, 10*time.Minute)
	r.restartsWithin = anyMagnitude(random, 10*time.Millisecond, 4*r.first.main.leaseDuration)
	return r
}

// someTime returns a random duration between least and usual. With HasLongTimers the upper bound is most, and the result is
// sometimes exactly most.
func (r *Recovery) someTime(random *rand.Rand, least, usual, most time.Duration) time.Duration {
	if r.HasLongTimers {
		return min(anyMagnitude(random, least, 2*most), most)
	}
	return anyMagnitude(random, least, usual)
}

// someSettings returns random settings. It draws finishWithin, ejection and failbackAfter from the same range, so that any of them
// can be the shortest or the longest.
func (r *Recovery) someSettings(random *rand.Rand, home string) settings {
	s := settings{home: home, finishWithin: defaultFinishWithin, percent: 10}
	if r.Scenario.first.pool() {
		s.canary = pick(random, []string{"", r.healthy, r.healthy, "east-0"})
	}
	if home == plainProcedure {
		return s
	}
	seconds := func() time.Duration { return anyMagnitude(random, time.Second, 6*time.Second) }
	s.finishWithin = pick(random, []time.Duration{seconds(), seconds(), defaultFinishWithin})
	s.leaseDuration = max(time.Second, r.someTime(random, 700*time.Millisecond, 3*time.Second, 5*time.Minute))
	s.failbackAfter = pick(random, []time.Duration{0, seconds(), seconds(), r.someTime(random, time.Second, 30*time.Second, time.Hour), 720 * time.Hour})
	s.returnWithin = pick(random, []time.Duration{0, 5 * time.Second, 5 * time.Second, 5 * time.Minute})
	s.exclusive = !r.Scenario.first.pool() && random.IntN(2) == 0
	if r.Scenario.hasStandbys() {
		s.prefer = pick(random, preferences)
		s.ejection = pick(random, []time.Duration{0, 0, seconds()})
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

// rank returns a number that is higher for a program that comes earlier in prefer, or whose group has a larger share of a pool.
func (s *settings) rank(name string) int {
	if s.canary != "" && s.canary != s.drained {
		if name == s.canary {
			return s.percent
		}
		return 100 - s.percent
	}
	for i, pattern := range s.prefer {
		if strings.HasPrefix(name, strings.TrimSuffix(pattern, "*")) {
			return len(s.prefer) - i
		}
	}
	return 0
}

// Documents returns the documents that the routers serve at the start.
func (r *Recovery) Documents() string { return r.documents(r.first) }

func (r *Recovery) documents(m manifest) string {
	permissions := []string{mainURI, secondURI, addedProcedure}
	if !m.revokes {
		permissions = append(permissions, revocableURI)
	}
	if m.permitsPrefix {
		permissions = append(permissions, "svc., match: prefix")
	}
	documents := routertest.OpenRealm + fmt.Sprintf("    - {name: %s, permissions: [{uri: %s, allow: [register]}]}\n",
		workerRole, strings.Join(permissions, ", allow: [register]}, {uri: "))
	documents += clusterDocument(r.Replicas, r.Scenario.Majority)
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

// spec returns the fields that a WampService and a WampProcedure have in common.
func (r *Recovery) spec(s settings) string {
	spec := "clusterRef: {name: test}, realm: realm1, hold: 1s, invoke: " + r.Scenario.first.invoke + trafficField(s.drained, s.canary, "*", s.percent)
	if s.home == plainProcedure {
		return spec
	}
	if s.ejection > 0 {
		spec += fmt.Sprintf(", timeout: %v, outlierDetection: {consecutiveFailures: 2, baseEjectionTime: %[2]v, maxEjectionTime: %[2]v}", hangTimeout, s.ejection)
	}
	failover := fmt.Sprintf("finishWithin: %v, leaseDuration: %v, failbackAfter: %v, returnWithin: %v, exclusive: %t",
		s.finishWithin, s.leaseDuration, s.failbackAfter, s.returnWithin, s.exclusive)
	if s.prefer != nil {
		failover += ", prefer: ['" + strings.Join(s.prefer, "', '") + "']"
	}
	return spec + ", failover: {" + failover + "}"
}
