package wire

import (
	"maps"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// Fences maps the number of each pending fence to the members that have not answered it. A fence is a frame that is sent
// behind the calls on every link. When all members have answered, everything that was sent before it has been handled.
type Fences map[uint64]map[*registry.Member]bool

// Start sends a fence to the given routers: a frame that each answers once it has handled all earlier frames. It returns
// true if there is no answer to wait for.
func (f Fences) Start(fence uint64, to []*registry.Member) bool {
	wait := map[*registry.Member]bool{}
	for _, m := range to {
		if Send(m, nil, Fence{Number: fence}) {
			wait[m] = true
		}
	}
	if len(wait) == 0 {
		return true
	}
	f[fence] = wait
	return false
}

// RecordAnswer records that a router has handled all frames up to the marker frame numbered fence. It reports whether all
// routers have now done so.
func (f Fences) RecordAnswer(fence uint64, from *registry.Member) bool {
	wait, ok := f[fence]
	if !ok {
		return false
	}
	delete(wait, from)
	if len(wait) > 0 {
		return false
	}
	delete(f, fence)
	return true
}

// Drop stops waiting for answers from a router whose links broke. It returns the numbers of the fences (marker frames) for
// which no other answer is missing.
func (f Fences) Drop(m *registry.Member) []uint64 {
	var done []uint64
	for _, fence := range slices.Sorted(maps.Keys(f)) {
		if f.RecordAnswer(fence, m) {
			done = append(done, fence)
		}
	}
	return done
}
