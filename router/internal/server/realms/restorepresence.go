package realms

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
)

const (
	// reconnectWithin applies to the sessions that must reconnect after a split, because other routers have published their
	// testaments. Their closing is spread over this time, and each gets the same time for its open calls.
	reconnectWithin = 10 * time.Second

	declaredGone = "other routers have published the testaments of this session while its router was out of reach: connect again"
)

// Reunited implements nodehost.ReunionObserver. When a router that was unreachable is connected again, it announces anew, in
// the background, the sessions that the other router has declared gone or has never seen.
func (h host) Reunited(with contract.Reunion) { go h.restorePresence(with) }

// restorePresence makes clients appear online again after a network partition. For each session that the other router has
// declared gone or has never seen, it republishes the events that the session has retained on the topics of its testaments.
// If a session was declared gone and lacks such an event, it is closed, so that its client reconnects and announces itself
// again. Only the smaller side of the partition closes sessions: the larger side keeps its callees (P6 in
// docs/guarantees.md), and one unstable router must not disconnect the clients of all others.
func (r *Set) restorePresence(with contract.Reunion) {
	var unannounced []*handler
	for _, h := range r.all() {
		declared := with.DeclaredGone && int64(h.joined) <= with.Parted.Unix()
		unseen := int64(h.joined) >= with.Heard.Unix()
		if !declared && !unseen || !h.session.Open() || h.broker.RestorePresence() {
			continue
		}
		if declared && with.Outnumbered && !h.reconnecting.Swap(true) {
			unannounced = append(unannounced, h)
		}
	}
	if len(unannounced) == 0 {
		return
	}
	r.Log.Warn("ending sessions whose testaments other routers have published", "sessions", len(unannounced))
	sendInWaves(r.ctx, unannounced, int(reconnectWithin/waveEvery), func(h *handler, ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, reconnectWithin)
		defer cancel()
		h.retire(ctx)
		h.session.Expire(declaredGone)
	})
}
