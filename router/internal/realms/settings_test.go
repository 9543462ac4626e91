package realms_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
	"github.com/wamp-operator/wamp-operator/internal/rules/services"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/internal/realms"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const realmName = "realm1"

// declarationSet is a set of declarations without conflicts, over so few URIs that most of them overlap.
type declarationSet struct {
	services   []*v1alpha1.WampService
	procedures []*v1alpha1.WampProcedure
}

type name struct {
	match v1alpha1.MatchPolicy
	uri   string
}

func (n name) matches(uri string) bool {
	match, _ := wamp.ParseMatch(string(n.match))
	return pattern.Matches(match, n.uri, uri)
}

func randomURI(random *rand.Rand, components ...string) string {
	parts := make([]string, 2+random.IntN(2))
	for i := range parts {
		parts[i] = components[random.IntN(len(components))]
	}
	return strings.Join(parts, ".")
}

func randomName(random *rand.Rand) name {
	switch random.IntN(3) {
	case 0:
		uri := randomURI(random, "a", "b")
		return name{v1alpha1.MatchPrefix, uri[:1+random.IntN(len(uri))]}
	case 1:
		return name{v1alpha1.MatchWildcard, randomURI(random, "a", "b", "", "")}
	}
	return name{v1alpha1.MatchExact, randomURI(random, "a", "b")}
}

// maybe returns either nil or a pointer to value, at random.
func maybe[T any](random *rand.Rand, value T) *T {
	if random.IntN(2) == 0 {
		return nil
	}
	return &value
}

func randomDeclarations(random *rand.Rand) *declarationSet {
	duration := func() *metav1.Duration {
		return maybe(random, metav1.Duration{Duration: time.Duration(1+random.IntN(9)) * time.Second})
	}
	attempts := func() *int32 { return maybe(random, 1+random.Int32N(4)) }
	policies := []v1alpha1.HandoverPolicy{"", "", v1alpha1.HandoverWait, v1alpha1.HandoverOverlap, v1alpha1.HandoverEnd}
	policy := func() v1alpha1.HandoverPolicy { return policies[random.IntN(len(policies))] }
	w := &declarationSet{}
	var claims services.ConflictChecker
	for i := range random.IntN(3) {
		s := &v1alpha1.WampService{Spec: v1alpha1.WampServiceSpec{Realm: realmName, Idempotent: random.IntN(2) == 0, Hold: duration(), Timeout: duration()}}
		s.Spec.DuringHandover = policy()
		s.Name = fmt.Sprint("service-", i)
		s.Spec.Failover = &v1alpha1.ServiceFailover{MaxAttempts: attempts()}
		for _, n := range distinctNames(random, 1+random.IntN(5)) {
			entry := v1alpha1.ServiceProcedure{URI: n.uri, Match: n.match, Idempotent: maybe(random, random.IntN(2) == 0), Hold: duration(), Timeout: duration()}
			entry.DuringHandover = policy()
			s.Spec.Procedures = append(s.Spec.Procedures, entry)
		}
		s.Default()
		if claims.AddService(s) == nil {
			w.services = append(w.services, s)
		}
	}
	for _, n := range distinctNames(random, random.IntN(5)) {
		p := &v1alpha1.WampProcedure{Spec: v1alpha1.WampProcedureSpec{Realm: realmName, URI: n.uri, Match: n.match, Hold: duration(), Timeout: duration()}}
		p.Spec.Idempotent = maybe(random, random.IntN(2) == 0)
		p.Spec.Failover = maybe(random, v1alpha1.Failover{MaxAttempts: attempts()})
		if p.Spec.Failover != nil {
			p.Spec.DuringHandover = policy()
		}
		p.Default()
		if claims.AddProcedure(p) == nil {
			w.procedures = append(w.procedures, p)
		}
	}
	return w
}

func distinctNames(random *rand.Rand, most int) (names []name) {
	for range most {
		n := randomName(random)
		if !slices.Contains(names, n) {
			names = append(names, n)
		}
	}
	return names
}

func (w *declarationSet) String() string {
	text, _ := yaml.Marshal([]any{w.services, w.procedures})
	return string(text)
}

// The methods below are a reference implementation of the rules for call settings in docs/policies.md. They simply loop over all
// declarations.

func (w *declarationSet) declaredNames() (names []name) {
	for _, s := range w.services {
		for _, entry := range s.Spec.Procedures {
			names = append(names, name{entry.Match, entry.URI})
		}
	}
	for _, p := range w.procedures {
		names = append(names, name{p.Spec.Match, p.Spec.URI})
	}
	return names
}

// mostSpecific returns the name that decides for a URI: exact, the longest prefix, or a wildcard. It returns nil if
// none matches.
func mostSpecific(names []name, uri string) *name {
	weight := func(n name) string {
		switch n.match {
		case v1alpha1.MatchExact:
			return "3"
		case v1alpha1.MatchPrefix:
			return "2" + n.uri
		}
		named := "1"
		for component := range strings.SplitSeq(n.uri, ".") {
			named += fmt.Sprint(min(len(component), 1))
		}
		return named
	}
	names = slices.DeleteFunc(slices.Clone(names), func(n name) bool { return !n.matches(uri) })
	if len(names) == 0 {
		return nil
	}
	return new(slices.MaxFunc(names, func(a, b name) int { return cmp.Compare(weight(a), weight(b)) }))
}

func (w *declarationSet) serviceOf(registration name) *v1alpha1.WampService {
	for _, s := range w.services {
		for i := range s.Spec.Procedures {
			if services.Selects(&s.Spec.Procedures[i], registration.match, registration.uri) {
				return s
			}
		}
	}
	return nil
}

func setDuration(to *time.Duration, from *metav1.Duration) {
	if from != nil {
		*to = from.Duration
	}
}

func setPolicy(to *callsettings.HandoverPolicy, from v1alpha1.HandoverPolicy) {
	if from != "" {
		*to = map[v1alpha1.HandoverPolicy]callsettings.HandoverPolicy{v1alpha1.HandoverOverlap: callsettings.Overlap, v1alpha1.HandoverEnd: callsettings.End}[from]
	}
}

// procedure returns the WampProcedure with the given name, or nil.
func (w *declarationSet) procedure(named name) *v1alpha1.WampProcedure {
	for _, p := range w.procedures {
		if (name{p.Spec.Match, p.Spec.URI}) == named {
			return p
		}
	}
	return nil
}

func (w *declarationSet) applyProcedure(s *callsettings.Settings, named name) {
	if p := w.procedure(named); p != nil {
		s.Idempotent = *cmp.Or(p.Spec.Idempotent, &s.Idempotent)
		setDuration(&s.Hold, p.Spec.Hold)
		setDuration(&s.Timeout, p.Spec.Timeout)
		setPolicy(&s.DuringHandover, p.Spec.DuringHandover)
		if p.Spec.Failover != nil && p.Spec.Failover.MaxAttempts != nil {
			s.MaxAttempts = int(*p.Spec.Failover.MaxAttempts)
		}
	}
}

// declaredBy returns the settings that the declaration of a registration gives to a call.
func (w *declarationSet) declaredBy(registration name, uri string) (s callsettings.Settings) {
	service := w.serviceOf(registration)
	if service == nil {
		if w.procedure(registration) != nil {
			s.Hold = 10 * time.Second
		}
		w.applyProcedure(&s, registration)
		return s
	}
	s = callsettings.Settings{Idempotent: service.Spec.Idempotent, MaxAttempts: int(*service.Spec.Failover.MaxAttempts)}
	setDuration(&s.Hold, service.Spec.Hold)
	setDuration(&s.Timeout, service.Spec.Timeout)
	setPolicy(&s.DuringHandover, service.Spec.DuringHandover)
	applyEntries := func(which func(name) bool) {
		for _, entry := range service.Spec.Procedures {
			n := name{entry.Match, entry.URI}
			if !n.matches(uri) || !which(n) {
				continue
			}
			s.Idempotent = *cmp.Or(entry.Idempotent, &s.Idempotent)
			setDuration(&s.Hold, entry.Hold)
			setDuration(&s.Timeout, entry.Timeout)
			setPolicy(&s.DuringHandover, entry.DuringHandover)
		}
	}
	applyEntries(func(n name) bool { return n.match == v1alpha1.MatchWildcard })
	for length := range len(uri) + 1 {
		applyEntries(func(n name) bool { return n.match == v1alpha1.MatchPrefix && len(n.uri) == length })
		if registration.match != v1alpha1.MatchExact && len(registration.uri) == length {
			w.applyProcedure(&s, registration)
		}
	}
	applyEntries(func(n name) bool { return n.match == v1alpha1.MatchExact })
	w.applyProcedure(&s, name{v1alpha1.MatchExact, uri})
	return s
}

func (w *declarationSet) settings(uri string, registration *name) callsettings.Settings {
	declared := w.declaredNames()
	if registration != nil {
		s := w.declaredBy(*registration, uri)
		exact := name{v1alpha1.MatchExact, uri}
		service := w.serviceOf(exact)
		foreign := service == nil || service != w.serviceOf(*registration)
		if slices.Contains(declared, exact) && foreign && !w.declaredBy(exact, uri).Idempotent {
			s.Idempotent = false
		}
		return s
	}
	best := mostSpecific(declared, uri)
	if best == nil {
		return callsettings.Settings{}
	}
	s := w.declaredBy(*best, uri)
	for _, other := range declared {
		statesHold := w.serviceOf(other) != nil || w.procedure(other).Spec.Hold != nil
		if w.serviceOf(*best) == nil && other.matches(uri) && statesHold {
			s.Hold = max(s.Hold, w.declaredBy(other, uri).Hold)
		}
	}
	return s
}

// lookup returns the table in which a router with these declarations looks up the settings of calls.
func (w *declarationSet) lookup(t *testing.T) *callsettings.Realm {
	t.Helper()
	declared, err := realms.DeclarationsOf(&config.Documents{Services: w.services, Procedures: w.procedures}, v1alpha1.PartitionMajority)
	if err != nil {
		t.Fatal(err)
	}
	pointers := map[registry.ProcedureKey]*registry.Declaration{}
	for key, d := range declared {
		pointers[key] = &d
	}
	return registry.NewCallLimits(pointers).Settings(realmName)
}

func TestSettingsOfACallFollowTheRule(t *testing.T) {
	t.Parallel()
	for seed := range uint64(2000) {
		random := rand.New(rand.NewPCG(seed, 0))
		w := randomDeclarations(random)
		lookup := w.lookup(t)
		for range 20 {
			uri := randomURI(random, "a", "b")
			registration := mostSpecific(distinctNames(random, random.IntN(12)), uri)
			var registered *callsettings.Name
			if registration != nil {
				registered = new(callsettings.NameOf(registration.match, registration.uri))
			}
			got := lookup.Lookup(uri, registered)
			want := w.settings(uri, registration)
			if got != want {
				t.Fatalf("seed %d: a call of %s to the registration %v has the settings %+v, want %+v\n%v", seed, uri, registration, got, want, w)
			}
			if want.Idempotent && registered != nil && !lookup.MayResend(*registered) {
				t.Fatalf("seed %d: a call of %s is idempotent, but not its registration %v\n%v", seed, uri, registration, w)
			}
		}
	}
}

func TestLookupOfSettingsDoesNotAllocate(t *testing.T) {
	lookup := callsettings.NewRealm([]callsettings.Declaration{
		{Match: wamp.Prefix, URI: "com.pay.", Service: "pay", Position: 1},
		{Match: wamp.Wildcard, URI: "com..charge", Service: "pay", Position: 2},
	})
	allocations := testing.AllocsPerRun(100, func() {
		lookup.Lookup("com.pay.charge", &callsettings.Name{Match: wamp.Prefix, URI: "com.pay."})
		lookup.Lookup("com.pay.charge", nil)
	})
	if allocations > 0 {
		t.Errorf("Lookup made %v allocations, want 0", allocations)
	}
}
