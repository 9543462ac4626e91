package growth

import (
	"cmp"
	"flag"
	"fmt"
	"slices"
	"testing"
)

// The coverage counters are global to the process. These flags divide the situations among several processes, so that
// they can run in parallel.
var (
	parts = flag.Int("growth.parts", 1, "among how many processes the situations are divided")
	part  = flag.Int("growth.part", 0, "index of this process among growth.parts, from 0")
)

var near = flag.Float64("growth.near", 0, "log the blocks that use more than this share of their allowance, such as 0.5")

// scale is how much larger the second run of a situation is.
const scale = 10

// attempts is how often a block must exceed its bound before an operation fails. Periodic work, such as a poll of all queues,
// can fall into a measurement. attemptsWithKeys is higher, because chance also decides how many keyed calls move to or from a
// callee.
const (
	attempts         = 3
	attemptsWithKeys = 5
)

// bound is how often a block may run at the larger size: factor times as often as at the smaller one, plus a
// margin. The margin covers paths that only one of the runs takes, such as that of a full buffer.
type bound struct {
	name   string
	factor uint64
	margin func(size uint64) uint64
}

var (
	// constant is the bound for a single event. It allows growth of log n, but not a search that visits half of the
	// elements.
	constant = bound{"constant work", 2, func(size uint64) uint64 { return size / 5 }}
	// linear is the bound for n events. It allows growth of n log n, but not a linear search for each element.
	linear = bound{"n log n", 2 * scale, func(size uint64) uint64 { return size * max(50, size/10) }}
)

// result is the work of an operation at both sizes.
type result struct {
	operation
	// exception is the situation's exemption of this operation from the constant bound, or the zero value.
	exception    exception
	size         int
	small, large work
}

// exceeds reports whether a block exceeds a bound.
func (r *result) exceeds(b block, limit bound) bool {
	return r.large.blocks[b] > limit.factor*r.small.blocks[b]+limit.margin(uint64(r.size))
}

// used returns the share of its allowance that a block uses. The allowance is what the bound permits beyond work
// that is exactly constant or exactly linear, so a block fails above 1.
func (r *result) used(b block, limit bound) float64 {
	ideal := float64(limit.factor * r.small.blocks[b] / 2)
	return (float64(r.large.blocks[b]) - ideal) / (ideal + float64(limit.margin(uint64(r.size))))
}

// logNear logs the blocks that are close to their bounds, which may fail by chance.
func (r *result) logNear(t *testing.T) {
	for b := range r.large.blocks {
		if r.used(b, constant) <= *near {
			continue
		}
		used := r.used(b, r.boundOf(t, b))
		if used > *near {
			t.Logf("%.2f of the allowance is used: %s", used, r.describe(t, b))
		}
	}
	growing := r.growing()
	if r.exception.reason != "" && len(growing) > 0 {
		t.Logf("the exception is needed with %.2f of the allowance", r.used(growing[0], constant))
	}
}

// describe returns the location of a block and how often it ran.
func (r *result) describe(t *testing.T, b block) string {
	at := r.large.locate(t, b)
	return fmt.Sprintf("%s at %s ran %d and %d times", at.function, at.position, r.small.blocks[b], r.large.blocks[b])
}

// growing returns the blocks whose work is not constant, the most frequent one first.
func (r *result) growing() []block {
	var blocks []block
	for b := range r.large.blocks {
		if r.exceeds(b, constant) {
			blocks = append(blocks, b)
		}
	}
	slices.SortFunc(blocks, func(x, y block) int { return cmp.Compare(r.large.blocks[y], r.large.blocks[x]) })
	return blocks
}

// boundOf returns the bound that applies to a block.
func (r *result) boundOf(t *testing.T, b block) bound {
	switch {
	case r.bulk:
		return linear
	case r.exception.reason == "":
		return constant
	case r.exception.packages == nil, r.exception.covers(r.large.locate(t, b).function):
		return linear
	}
	return constant
}

// bytesPerRun converts the margin of a bound to bytes. A copy of a slice with two words for each element exceeds
// the margin of constant work.
const bytesPerRun = 64

// bytesBound returns the bound that applies to the allocated bytes, which cannot be attributed to a package.
func (r *result) bytesBound() bound {
	if r.bulk || r.exception.reason != "" {
		return linear
	}
	return constant
}

// allocatesTooMuch reports whether the allocated bytes exceed their bound.
func (r *result) allocatesTooMuch() bool {
	limit := r.bytesBound()
	return r.large.allocated > limit.factor*r.small.allocated+bytesPerRun*limit.margin(uint64(r.size))
}

// violations returns the blocks that exceed their bounds, the most frequent one first.
func (r *result) violations(t *testing.T) []block {
	return slices.DeleteFunc(r.growing(), func(b block) bool { return !r.exceeds(b, r.boundOf(t, b)) })
}

func TestGrowth(t *testing.T) {
	if testing.CoverMode() != "atomic" {
		t.Skip("needs the coverage counters: make test-growth")
	}
	for i, s := range situations {
		if i%*parts != *part {
			continue
		}
		for _, routers := range []int{1, 3} {
			t.Run(fmt.Sprintf("%s/%d routers", s.name, routers), func(t *testing.T) {
				for _, r := range measure(t, s, routers) {
					t.Run(r.name, func(t *testing.T) { r.check(t, s) })
				}
			})
		}
	}
}

// measure runs the operations of a situation at both sizes.
func measure(t *testing.T, s situation, routers int) []*result {
	var results []*result
	withFixture(t, routers, s.at(s.n), func(fx *fixture) {
		for _, op := range operations {
			if op.needs == nil || op.needs(fx) {
				results = append(results, &result{operation: op, exception: s.grows[op.name], size: scale * s.n, small: fx.measure(op)})
			}
		}
	})
	withFixture(t, routers, s.at(scale*s.n), func(fx *fixture) {
		most := attempts
		if fx.keys {
			most = attemptsWithKeys
		}
		for _, r := range results {
			r.large = fx.measure(r.operation)
			for attempt := 1; attempt < most && !r.once && (len(r.violations(fx.t)) > 0 || r.allocatesTooMuch()); attempt++ {
				if *near > 0 && len(r.violations(fx.t)) > 0 {
					fx.t.Logf("%q is repeated after attempt %d: %s", r.name, attempt, r.describe(fx.t, r.violations(fx.t)[0]))
				}
				r.large.keepLeast(fx.measure(r.operation))
			}
		}
	})
	if t.Failed() {
		return nil
	}
	return results
}

func (r *result) check(t *testing.T, s situation) {
	t.Logf("%d blocks and %d bytes at n = %d, %d and %d at %d", r.small.total(), r.small.allocated, s.n, r.large.total(), r.large.allocated, r.size)
	if r.allocatesTooMuch() {
		t.Errorf("the allocated bytes exceed %s: %d and %d", r.bytesBound().name, r.small.allocated, r.large.allocated)
	}
	if *near > 0 {
		r.logNear(t)
	}
	reported := map[string]bool{}
	for _, b := range r.violations(t) {
		at := r.large.locate(t, b)
		if !reported[at.function] {
			reported[at.function] = true
			t.Errorf("%s exceeds %s: %s ran %d and %d times", at.function, r.boundOf(t, b).name, at.position, r.small.blocks[b], r.large.blocks[b])
		}
	}
	// An exception that is no longer needed fails the test. This keeps the exceptions current, and shows in each run that the
	// counters detect a loop.
	if r.exception.reason != "" && len(r.growing()) == 0 {
		t.Errorf("the work does not grow; remove the exception %q", r.exception.reason)
	}
}
