package cluster

import (
	"time"

	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
)

const (
	// stableAfter is how long the hash of a router's callee lists must stay unchanged for the lists to be considered stable.
	// While its lists change, a router reports at least twice in that time.
	stableAfter = time.Second
	// churnAfter is how long the callee lists of all routers must keep changing before differences between their hashes are
	// ignored. The delay keeps a few registrations from hiding a real difference. It is shorter than gracePeriod.
	churnAfter = 3 * time.Second
)

// calleeListChurn tracks the hashes of the routers' callee lists while they differ. Routers report at different moments, so during a
// steady stream of registrations their hashes differ although their lists agree.
type calleeListChurn struct {
	// hashes maps each serving router process, by its member name, to the latest hash of its callee lists.
	hashes map[string]seenHash
	// changing measures how long the callee lists of all routers have kept changing. A new router restarts it.
	changing conditionTimer
}

type seenHash struct {
	hash  string
	since time.Time
}

// disagreement returns a status message if the serving routers are not all connected or have different callee lists, and
// otherwise "". It ignores differences while the lists keep changing.
func (s *scope) disagreement() string {
	text := disagreement(s.view)
	if text == "" || disconnection(s.view) != "" {
		s.memory.calleeListChurn = calleeListChurn{}
		return text
	}
	if s.listsKeepChanging() {
		return ""
	}
	return text
}

// listsKeepChanging records the current hash of each serving router's callee lists, and reports whether all hashes have kept
// changing for churnAfter.
func (s *scope) listsKeepChanging() bool {
	m := &s.memory.calleeListChurn
	hashes := map[string]seenHash{}
	allChanging := true
	for _, name := range routersWith(s.view, routerstate.Replica.Serving) {
		state := s.view.Replicas[name].State
		seen, known := m.hashes[state.Member]
		if !known {
			m.changing.reset()
		}
		if !known || seen.hash != state.ListHash {
			seen = seenHash{hash: state.ListHash, since: s.now}
		}
		hashes[state.Member] = seen
		allChanging = allChanging && s.now.Sub(seen.since) < stableAfter
	}
	m.hashes = hashes
	if allChanging {
		s.requeueAfter(stableAfter) // no event triggers a reconcile when the routers' callee lists stop changing
	}
	return s.hasLasted(&m.changing, allChanging, churnAfter)
}
