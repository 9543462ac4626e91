package servicetest

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// procedures lists the URIs of the generated application. Three are enough to split and merge services, and to move a
// procedure between them.
var procedures = []string{"svc.a", "svc.b", "svc.c"}

// serviceNames lists the names for WampServices. There are few, so that scenarios often reuse a name for other
// procedures.
var serviceNames = []string{"red", "green", "blue", "black"}

// The home of a procedure says where it is declared. It is the name of a WampService, or one of these constants.
const (
	undeclared    = ""
	wampProcedure = "(WampProcedure)"
)

// An edit of these settings must not disturb calls or jobs.
const (
	notExclusive  = "exclusive: false"
	allSides      = "partitionPolicy: AllSides"
	longerSilence = "unreachableAfter: 4s, unresponsiveAfter: 20s"
)

var otherSettings = []string{notExclusive, allSides, longerSilence}

// declaration is one version of the WampServices and WampProcedures. All have the same settings.
type declaration struct {
	// homes records where each element of procedures is declared. Steps share the slice, so an edit must clone it.
	homes []string
	// byPattern makes a service that has all procedures select them by their prefix.
	byPattern     bool
	invoke        string
	leaseDuration time.Duration
	// drained, canary and preferred are names of instances, or empty.
	drained, canary, preferred string
	// optional is the procedure that a successor need not have, or empty.
	optional string
	// setting is the element of otherSettings that this version applies, or empty.
	setting string
}

// pool reports whether all instances serve calls.
func (d declaration) pool() bool { return d.invoke == "roundrobin" || d.invoke == "random" }

// elects reports whether the procedures declared in home have an election, and thus a lease and a term.
func (d declaration) elects(home string) bool {
	return home != undeclared && (home != wampProcedure || !d.pool())
}

// proceduresOf returns the procedures that are declared in home, which is a service name, wampProcedure or undeclared.
func (d declaration) proceduresOf(home string) (uris []string) {
	for i, uri := range procedures {
		if d.homes[i] == home {
			uris = append(uris, uri)
		}
	}
	return uris
}

// hasOneElection reports whether those of uris that are among procedures fail over together. All must be declared.
func (d declaration) hasOneElection(uris []string) bool {
	elections := map[string]bool{}
	for i, uri := range procedures {
		switch {
		case !slices.Contains(uris, uri):
		case d.homes[i] == wampProcedure:
			elections[uri] = true
		default:
			elections[d.homes[i]] = true
		}
	}
	return len(elections) == 1
}

// services returns the names of the WampServices.
func (d declaration) services() []string {
	return slices.DeleteFunc(slices.Clone(serviceNames), func(name string) bool { return !slices.Contains(d.homes, name) })
}

// unusedName returns a name that no WampService has.
func (d declaration) unusedName(random *rand.Rand) string {
	return pick(random, slices.DeleteFunc(slices.Clone(serviceNames), func(name string) bool { return slices.Contains(d.homes, name) }))
}

// moved returns a copy of the declaration in which the given procedures are declared in home.
func (d declaration) moved(uris []string, home string) declaration {
	d.homes = slices.Clone(d.homes)
	for _, uri := range uris {
		d.homes[slices.Index(procedures, uri)] = home
	}
	return d
}

// regrouped returns the declaration after a random edit that changes where procedures are declared, and the name of
// that edit.
func (d declaration) regrouped(random *rand.Rand, mayDelete bool) (declaration, string) {
	services := d.services()
	withoutService := slices.Concat(d.proceduresOf(wampProcedure), d.proceduresOf(undeclared))
	if len(services) == 0 || len(withoutService) > 0 && random.IntN(2) == 0 {
		return d.moved(withoutService, pick(random, append(services, d.unusedName(random)))), "into a service"
	}
	service := pick(random, services)
	own := d.proceduresOf(service)
	others := slices.DeleteFunc(services, func(name string) bool { return name == service })
	one := []string{pick(random, own)}
	switch choice := random.IntN(8); {
	case choice == 0:
		return d.moved(own, wampProcedure), "to WampProcedures"
	case choice == 1 && mayDelete:
		return d.moved(own, undeclared), "delete"
	case choice <= 3 && len(others) > 0:
		other := pick(random, others)
		return d.moved(slices.Concat(own, d.proceduresOf(other)), pick(random, []string{other, other, d.unusedName(random)})), "merge"
	case choice <= 4 && len(others) > 0:
		return d.moved(one, pick(random, others)), "move"
	case choice <= 6 && len(own) > 1:
		return d.moved(one, d.unusedName(random)), "split"
	}
	return d.moved(own, d.unusedName(random)), "rename"
}

// documents returns the realm, the cluster and a declaration as YAML.
func (s *Scenario) documents(d declaration, replicas int) string {
	var b strings.Builder
	b.WriteString(routertest.OpenRealm)
	write := func(kind, name, spec string) { b.WriteString(document(kind, name, spec)) }
	b.WriteString(clusterDocument(replicas, s.Majority && d.setting != allSides))
	if !d.pool() {
		d.canary = ""
	}
	common := "clusterRef: {name: test}, realm: realm1, hold: 10s, enforcement: Override, invoke: " + d.invoke + trafficField(d.drained, d.canary, "", 20)
	failover := fmt.Sprintf("leaseDuration: %v, returnWithin: 2s, finishWithin: %v", d.leaseDuration, finishWithin)
	if d.preferred != "" && !d.pool() {
		failover += ", failbackAfter: 500ms, prefer: [" + d.preferred + "]"
	}
	if d.setting == notExclusive || d.setting == longerSilence {
		failover += ", " + d.setting
	}
	for _, name := range d.services() {
		write("WampService", name, fmt.Sprintf("%s, procedures: [%s], failover: {%s}", common, d.entries(name, s.duringHandover), failover))
	}
	for _, uri := range d.proceduresOf(wampProcedure) {
		spec := common + ", uri: " + uri
		if !d.pool() {
			spec += ", failover: {" + failover + "}" + handoverField(s.duringHandover[uri])
		}
		write("WampProcedure", uri, spec)
	}
	return b.String()
}

// clusterDocument returns the WampCluster. It states Majority only for two replicas, since that is the default for the others.
func clusterDocument(replicas int, majority bool) string {
	spec := fmt.Sprintf("replicas: %d", replicas)
	switch {
	case !majority:
		spec += ", " + allSides
	case replicas == 2:
		spec += ", partitionPolicy: Majority"
	}
	return document("WampCluster", "test", spec)
}

func document(kind, name, spec string) string {
	return fmt.Sprintf("---\n{apiVersion: wamp-operator.io/v1alpha1, kind: %s, metadata: {name: %s}, spec: {%s}}\n", kind, name, spec)
}

// entries returns the entries of the field procedures of a WampService.
func (d declaration) entries(service string, duringHandover map[string]string) string {
	var entries []string
	uris := d.proceduresOf(service)
	byPrefix := d.byPattern && len(uris) == len(procedures)
	if byPrefix {
		entries = append(entries, "{uri: svc., match: prefix}")
	}
	for _, uri := range uris {
		switch {
		case uri == d.optional:
			entries = append(entries, "{uri: "+uri+", optional: true"+handoverField(duringHandover[uri])+"}")
		case !byPrefix || duringHandover[uri] != "":
			entries = append(entries, "{uri: "+uri+handoverField(duringHandover[uri])+"}")
		}
	}
	return strings.Join(entries, ", ")
}

// handoverField returns the field duringHandover with a leading comma, or nothing.
func handoverField(policy string) string {
	if policy == "" {
		return ""
	}
	return ", duringHandover: " + policy
}

// trafficField returns the field traffic with a leading comma, or nothing. Each name that is not empty gets the suffix.
func trafficField(drained, canary, suffix string, percent int) string {
	var entries []string
	if drained != "" {
		entries = append(entries, fmt.Sprintf("{instances: '%s', percent: 0}", drained+suffix))
	}
	if canary != "" && canary != drained {
		entries = append(entries, fmt.Sprintf("{instances: '%s', percent: %d}", canary+suffix, percent))
	}
	if entries == nil {
		return ""
	}
	return ", traffic: [" + strings.Join(entries, ", ") + "]"
}

func pick[T any](random *rand.Rand, from []T) T { return from[random.IntN(len(from))] }

func between(random *rand.Rand, least, most time.Duration) time.Duration {
	return least + time.Duration(random.Int64N(int64(most-least)))
}

// anyMagnitude returns a duration whose logarithm is uniformly distributed.
func anyMagnitude(random *rand.Rand, least, most time.Duration) time.Duration {
	factor := math.Pow(float64(most)/float64(least), random.Float64())
	return time.Duration(float64(least) * factor).Round(time.Millisecond)
}
