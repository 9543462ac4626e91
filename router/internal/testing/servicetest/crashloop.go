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

// healthyName is the instance of a CrashLoop that never fails.
const healthyName = "healthy"

// defect is how an instance keeps failing.
type defect string

const (
	crashesAtWork  defect = "crashes at work"
	crashesAnyTime defect = "crashes at any time"
	jobFails       defect = "job fails"
)

// CrashLoop is a scenario with one healthy instance, and others that keep crashing or whose job keeps failing. No router fails.
type CrashLoop struct {
	// Scenario has the programs and policies. It has no steps.
	Scenario *Scenario

	// defects are by the name of the instance.
	defects map[string]defect
	prefer  []string
	// failover has the declared fields of that block.
	failover                     []string
	leaseDuration, failbackAfter time.Duration
	// failsWithin bounds the time from the beginning of work to a failure, and restartsWithin that from a crash to the restart.
	failsWithin, restartsWithin time.Duration
}

// GenerateCrashLoop returns the crash loop of a seed.
func GenerateCrashLoop(seed uint64) *CrashLoop {
	random := rand.New(rand.NewPCG(seed, 3))
	s := &Scenario{
		Kind:     Crashes,
		Majority: random.IntN(2) == 0,
		seed:     seed,
		invoke:   pick(random, []string{"first", "first", "first", "last", "last", "single", "roundrobin", "random"}),
	}
	s.first = declaration{invoke: s.invoke, homes: []string{"red", undeclared, undeclared}}
	switch choice := random.IntN(3); {
	case choice == 0 && !s.first.pool():
		s.first.homes[0] = wampProcedure
	case choice == 1 && s.invoke != "single": // with single, two instances could each get some of the procedures
		s.first = s.first.moved(procedures, "red")
	}
	if random.IntN(5) > 0 {
		s.jobs = procedures[:1]
	}
	l := &CrashLoop{Scenario: s, defects: map[string]defect{}}
	l.generateInstances(random)
	l.leaseDuration = l.declareTimer(random, "leaseDuration", 5*time.Second, time.Second, 5*time.Minute)
	l.failbackAfter = l.declareTimer(random, "failbackAfter", 30*time.Second, 0, 720*time.Hour)
	l.declareTimer(random, "returnWithin", 0, 0, 5*time.Minute) // it must have no effect after a crash
	l.failsWithin = anyMagnitude(random, time.Millisecond, 10*time.Minute)
	l.restartsWithin = anyMagnitude(random, 10*time.Millisecond, 4*l.leaseDuration)
	return l
}

func (l *CrashLoop) generateInstances(random *rand.Rand) {
	s := l.Scenario
	defects := []defect{crashesAtWork, crashesAtWork, crashesAtWork, crashesAnyTime}
	switch {
	case len(s.jobs) > 0 && s.first.pool():
		defects = []defect{crashesAtWork, crashesAnyTime, jobFails, jobFails, jobFails}
	case len(s.jobs) > 0:
		defects = append(defects, jobFails)
	}
	names := []string{"faulty0", "faulty1", "faulty2"}[:1+random.IntN(3)]
	for _, name := range names {
		l.defects[name] = pick(random, defects)
	}
	position := pick(random, []int{len(names), random.IntN(len(names) + 1)})
	for _, name := range slices.Insert(names, position, healthyName) {
		s.programs = append(s.programs, program{name, s.first.proceduresOf(s.first.homes[0])})
	}
	if s.hasStandbys() {
		l.prefer = pick(random, [][]string{
			nil, {"*"}, {healthyName}, {"faulty0"}, {"faulty0"}, {"faulty0", healthyName}, {"faulty*"}, {"faulty1", "faulty0"},
		})
	}
	if l.prefer != nil {
		l.failover = append(l.failover, "prefer: ['"+strings.Join(l.prefer, "', '")+"']")
	}
}

// declareTimer returns a value for a field of failover: its default, an end of its range, or anything in between.
func (l *CrashLoop) declareTimer(random *rand.Rand, field string, byDefault, least, most time.Duration) time.Duration {
	value := anyMagnitude(random, max(least, 100*time.Millisecond), most)
	switch random.IntN(10) {
	case 0, 1, 2, 3:
		return byDefault
	case 4:
		value = least
	case 5:
		value = most
	}
	l.failover = append(l.failover, fmt.Sprintf("%s: %v", field, value))
	return value
}

// anyMagnitude returns a duration whose logarithm is uniformly distributed.
func anyMagnitude(random *rand.Rand, least, most time.Duration) time.Duration {
	factor := math.Pow(float64(most)/float64(least), random.Float64())
	return time.Duration(float64(least) * factor).Round(time.Millisecond)
}

// rank returns a number that is higher for an instance that is preferred more.
func (l *CrashLoop) rank(name string) int { return rankIn(l.prefer, name) }

// rankIn returns the position of an instance in a list of failover.prefer, counted from the end, or 0.
func rankIn(prefer []string, name string) int {
	for i, pattern := range prefer {
		if strings.HasPrefix(name, strings.TrimSuffix(pattern, "*")) {
			return len(prefer) - i
		}
	}
	return 0
}

// Documents returns what the routers serve.
func (l *CrashLoop) Documents(replicas int) string {
	s := l.Scenario
	documents := routertest.OpenRealm
	if s.Majority {
		documents += document("WampCluster", "test", fmt.Sprintf("replicas: %d, partitionPolicy: Majority", replicas))
	}
	spec := fmt.Sprintf("clusterRef: {name: test}, realm: realm1, invoke: %s, failover: {%s}", s.invoke, strings.Join(l.failover, ", "))
	if s.first.homes[0] == wampProcedure {
		return documents + document("WampProcedure", "red", spec+", uri: "+procedures[0])
	}
	return documents + document("WampService", "red", spec+", procedures: ["+s.first.entries("red", nil)+"]")
}

func (l *CrashLoop) String() string {
	return fmt.Sprintf("%s with failover %v, defects %v, failures within %v, restarts within %v",
		l.Scenario.first.homes[0], l.failover, l.defects, l.failsWithin, l.restartsWithin)
}
