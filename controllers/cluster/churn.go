package cluster

import (
	"time"

	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
)

const (
	// restAfter is how long the hash of a router's lists stays the same before they count as being at rest. A router
	// whose lists change reports at least twice as often.
	restAfter = time.Second
	// churnAfter is how long the lists of all routers have to keep changing before their hashes are ignored, so that a
	// few registrations hide no difference. It is shorter than gracePeriod.
	churnAfter = 3 * time.Second
)

// churn follows the hashes of the callee lists while they differ. Routers report at different moments, so under steady
// registrations their hashes differ although their lists agree.
type churn struct {
	// hashes has the latest hash of each run of a serving router.
	hashes map[string]seenHash
	// restless lasts while no router is new or at rest.
	restless spell
}

type seenHash struct {
	hash  string
	since time.Time
}

// disagreement returns what the serving routers see differently, or "". It ignores lists that keep changing.
func (s *scope) disagreement() string {
	text := disagreement(s.view)
	if text == "" || disconnection(s.view) != "" {
		s.memory.churn = churn{}
		return text
	}
	if s.listsKeepChanging() {
		return ""
	}
	return text
}

// listsKeepChanging records the hashes of this pass, and reports whether all have kept changing for churnAfter.
func (s *scope) listsKeepChanging() bool {
	m := &s.memory.churn
	hashes := map[string]seenHash{}
	restless := true
	for _, name := range routersWith(s.view, routerstate.Replica.Serving) {
		state := s.view.Replicas[name].State
		seen, known := m.hashes[state.Member]
		if !known {
			m.restless.reset()
		}
		if !known || seen.hash != state.ListHash {
			seen = seenHash{hash: state.ListHash, since: s.now}
		}
		hashes[state.Member] = seen
		restless = restless && s.now.Sub(seen.since) < restAfter
	}
	m.hashes = hashes
	if restless {
		s.requeueAfter(restAfter) // lists that come to rest cause no pass
	}
	return s.hasLasted(&m.restless, restless, churnAfter)
}
