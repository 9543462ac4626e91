//go:build unix

package oracle

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

var (
	previousRouter = flag.String("mixed.previous", "", "the wamp-router program of the previous release")
	currentRouter  = flag.String("mixed.current", "", "the wamp-router program of this source")
)

// release is the release that a router runs.
type release string

const (
	previous release = "previous"
	current  release = "current"
)

func (r release) program() string {
	if r == previous {
		return *previousRouter
	}
	return *currentRouter
}

func (r release) other() release {
	if r == previous {
		return current
	}
	return previous
}

func programs(releases []release) []string {
	var paths []string
	for _, r := range releases {
		paths = append(paths, r.program())
	}
	return paths
}

func needReleases(t *testing.T) {
	t.Helper()
	if *previousRouter == "" || *currentRouter == "" {
		t.Skip("needs the routers of two releases: make test-mixed")
	}
}

// mixtures are the ways in which three routers can run both releases.
var mixtures = [][]release{
	{previous, current, current}, {current, previous, current}, {current, current, previous},
	{current, previous, previous}, {previous, current, previous}, {previous, previous, current},
}

// TestMixedReleases runs the generated applications on router processes of the previous release and of this one.
// Even seeds have faults. A router that stops comes back with the other release, as in an update or a rollback.
func TestMixedReleases(t *testing.T) {
	needReleases(t)
	slack = 500 * ms
	transit = 100 * ms
	// The first attempts of all seeds share this lock and run in parallel. A seed that is repeated after a stall runs
	// alone, because the other seeds may have caused the stall.
	var machine sync.RWMutex
	// It takes 13 seeds to cover each kind of load once, and 156 to cover it on each mixture of releases, with and
	// without faults.
	for _, seed := range testrun.Seeds(t, 0, 13, 26) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			repeat := false
			withLock(machine.RLocker(), func() { repeat = runMixed(t, seed, true) })
			for attempt := 2; repeat; attempt++ {
				withLock(&machine, func() { repeat = runMixed(t, seed, attempt < mixedAttempts) })
			}
		})
	}
}

// withLock calls f with a lock, and releases it even if f ends the test.
func withLock(lock sync.Locker, f func()) {
	lock.Lock()
	defer lock.Unlock()
	f()
}

// mixedAttempts is the maximum number of runs of one seed.
const mixedAttempts = 3

// untimedRules lists the rules that depend only on the messages of one connection, so no delay can break them.
var untimedRules = []string{"addressed", "answers", "closed", "concurrency", "details", "pieces", "result", "unregistered"}

// runMixed runs one seed, and reports whether it has to run again. Most rules rely on time bounds: a few network trips
// must fit into the duration transit, and routers disconnect a peer that is silent for half a second. A violation of
// those rules proves nothing if a process stalled for much of that duration. It still fails the test if mayRepeat is
// false.
func runMixed(t *testing.T, seed uint64, mayRepeat bool) (repeat bool) {
	p := generate(seed)
	p.addAddressed()
	p.raiseMemory()
	releases := mixtures[seed/2%uint64(len(mixtures))]
	var faults []fault
	if seed%2 == 0 {
		faults = withoutSplits(p.faults)
	}
	cluster := startProcesses(t, programs(releases), p.documents(), p.configure)
	defer cluster.stop()
	for i, r := range releases {
		cluster.setProgram(i, r.other().program())
	}
	r := newRun(p)
	stall := cluster.longestStall(func() { r.executeOn(t, cluster, faults) })
	var found string
	var certain bool
	r.do(func() {
		found = r.report(strings.Trim(fmt.Sprint(releases), "[]"))
		certain = slices.ContainsFunc(untimedRules, func(rule string) bool { return len(r.findings[rule]) > 0 })
	})
	switch {
	case found == "":
		t.Logf("longest stall: %v", stall)
	case stall > transit/2 && mayRepeat && !certain:
		t.Logf("repeating the seed, because the test or a router stalled for %v:\n%s", stall, found)
		return true
	default:
		t.Errorf("%s\nlongest stall: %v\n%s%v", testrun.Replay(t, seed), stall, found, p)
	}
	return false
}

// raiseMemory raises the plan's memory limit to the minimum that the router program accepts. It enlarges the calls that must
// exceed the limit by the same factor.
func (p *plan) raiseMemory() {
	const least = 16 << 20
	if p.memory == 0 {
		return
	}
	factor := int(least / p.memory)
	p.memory = least
	for _, j := range p.jobs {
		if j.caller != nil && j.caller.floods {
			j.size *= factor
		}
	}
}

// withoutSplits returns the faults with a pause in place of each split.
func withoutSplits(faults []fault) []fault {
	faults = slices.Clone(faults)
	for i := range faults {
		if faults[i].kind == split {
			faults[i].kind = pause
		}
	}
	return faults
}
