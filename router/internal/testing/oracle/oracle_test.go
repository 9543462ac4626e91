package oracle

import (
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(400) // The clusters are small and short-lived, so collect garbage less often.
	m.Run()
}

func TestOneReplicaIsTheOracle(t *testing.T) {
	for _, seed := range testrun.Seeds(t, 13, 13, 100) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			p := generate(seed)
			p.addQueues()
			p.addAddressed()
			p.addEncodingWork()
			one, three := execute(t, p, 1, nil), execute(t, p, 3, nil)
			three.compare(one)
			if found := one.report("one") + three.report("three") + execute(t, p, 3, p.faults).report("faults"); found != "" {
				t.Errorf("guarantees were violated; %s\n%s%v", testrun.Replay(t, seed), found, p)
			}
		})
	}
}

// report returns the first violation of each rule.
func (r *run) report(name string) string {
	if len(r.findings) == 0 {
		return ""
	}
	var b strings.Builder
	for _, rule := range slices.Sorted(maps.Keys(r.findings)) {
		fmt.Fprintf(&b, "%s: [%s] %dx: %s\n", name, rule, len(r.findings[rule]), r.findings[rule][0])
	}
	for _, o := range r.outages {
		fmt.Fprintf(&b, "%s of r%d: %v-%v\n", o.kind, o.replica, o.from, o.to)
	}
	return b.String()
}

// compare checks the outcomes, callees and call order of r against oracle, the run on one replica.
func (r *run) compare(oracle *run) {
	expected, compared := map[*job]*call{}, map[*job]bool{}
	for _, c := range oracle.calls {
		expected[c.job] = c
	}
	for _, c := range r.calls {
		want := expected[c.job]
		if want == nil || !oracle.determined(want) || !r.determined(c) {
			continue
		}
		if c.outcome != want.outcome {
			r.failf("differs", "%v; on one replica: %v", c, want)
		} else if p := c.procedure; c.outcome == succeeded && c.caller != nil && c.declines == 0 && (!p.shared() || len(p.callees) == 1) {
			compared[c.job] = true
		}
	}
	got := r.arrivals(compared)
	for path, want := range oracle.arrivals(compared) {
		if !slices.Equal(got[path], want) {
			r.failf("differs", "%s: calls arrive as %.200s, on one replica as %.200s", path, fmt.Sprint(got[path]), fmt.Sprint(want))
		}
	}
}

// determined reports whether the outcome of a call depends on no race.
func (r *run) determined(c *call) bool {
	p := c.procedure
	if !p.stable() || r.ejected[p] || c.from.leaves > 0 || c.mayBeRefused() || r.refusedForMemory(c) {
		return false
	}
	ends := min(orForever(c.cancel), c.deadline())
	if ends == forever {
		return true
	}
	mayWait := p.concurrency > 0 || c.nested != nil || c.pieces > 0 || r.calleeStalled(p, c.life)
	if mayWait && c.declines > 0 {
		return false // the call may be declined by every callee, or wait for one until its deadline
	}
	if c.declines > 0 && ends < transit {
		return false // the callees' refusals race with the CANCEL or the timeout
	}
	return !c.from.floods && !c.from.stalls.overlaps(c.life) && (orForever(c.cancel)-c.deadline()).Abs() > slack && (c.cancel == 0 || !r.calleeStalled(p, c.life)) &&
		(c.work > ends+slack && c.stream == 0 || c.work < ends-slack && !mayWait)
}

// arrivals returns the order in which jobs arrived, by caller, procedure, key and callee.
func (r *run) arrivals(jobs map[*job]bool) map[string][]int {
	arrived := map[string][]int{}
	for _, inv := range r.invocations {
		if c := inv.call; jobs[c.job] {
			path := fmt.Sprintf("p%d to %s %s at p%d", c.from.number, c.procedure.uri, c.key, inv.callee.number)
			if c.named != nil {
				path += ", addressed"
			}
			arrived[path] = append(arrived[path], c.number)
		}
	}
	return arrived
}
