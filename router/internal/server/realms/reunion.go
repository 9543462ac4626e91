package realms

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
)

const (
	// renewWithin is the time over which sessions whose testaments were published are ended, and the time that each
	// has for its open calls.
	renewWithin = 10 * time.Second

	declaredGone = "other routers have published the testaments of this session while its router was out of reach: connect again"
)

// Reunited corrects the presence of the sessions here for a router that was out of reach.
func (h host) Reunited(with contract.Reunion) { go h.restorePresence(with) }

// restorePresence publishes the state of sessions again that the other router has declared gone, or has never seen. A
// session without such a state is ended, so that its client announces itself anew. That is left to the smaller side of a
// split: the larger side keeps its callees (P6), and one unstable router must not disconnect the clients of all others.
func (r *Set) restorePresence(with contract.Reunion) {
	var unannounced []*handler
	for _, h := range r.all() {
		declared := with.DeclaredGone && int64(h.joined) <= with.Parted.Unix()
		unseen := int64(h.joined) >= with.Heard.Unix()
		if !declared && !unseen || !h.session.Open() || h.broker.RestorePresence() {
			continue
		}
		if declared && with.Outnumbered && !h.renewing.Swap(true) {
			unannounced = append(unannounced, h)
		}
	}
	if len(unannounced) == 0 {
		return
	}
	r.Log.Warn("ending sessions whose testaments other routers have published", "sessions", len(unannounced))
	sendInWaves(r.ctx, unannounced, int(renewWithin/waveEvery), func(h *handler, ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, renewWithin)
		defer cancel()
		h.retire(ctx)
		h.session.Expire(declaredGone)
	})
}
