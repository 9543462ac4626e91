package realms

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
)

const (
	// reconnectWithin is the period over which a router closes the sessions whose testaments other routers have published
	// during a network partition, so that their clients reconnect. It is also how long each session may take to finish its
	// open calls.
	reconnectWithin = 10 * time.Second

	testamentsPublishedText = "other routers have published the testaments of this session while its router was out of reach: connect again"
)

// RouterReconnected implements cluster.Host. When a router that was unreachable is connected again, it announces anew, in
// the background, the sessions that the other router has declared gone or has never seen.
func (h host) RouterReconnected(with control.RouterReconnection) { go h.restorePresence(with) }

// restorePresence makes clients appear online again after a network partition. For each session that the other router has
// declared gone or has never seen, it republishes the events that the session has retained on the topics of its testaments.
// If a session was declared gone and lacks such an event, it is closed, so that its client reconnects and announces itself
// again. Only the smaller side of the partition closes sessions: the larger side keeps its callees (P6 in
// docs/guarantees.md), and one unstable router must not disconnect the clients of all others.
func (st *Set) restorePresence(with control.RouterReconnection) {
	var unannounced []*handler
	for _, h := range st.all() {
		declared := with.DeclaredGone && int64(h.joinedAt) <= with.Parted.Unix()
		unseen := int64(h.joinedAt) >= with.Heard.Unix()
		if !declared && !unseen || !h.session.Open() || h.broker.RestorePresence() {
			continue
		}
		if declared && with.Outnumbered && st.markReconnecting(h) {
			unannounced = append(unannounced, h)
		}
	}
	if len(unannounced) == 0 {
		return
	}
	st.Log.Warn("ending sessions whose testaments other routers have published", "sessions", len(unannounced))
	closeInBatches(st.ctx, unannounced, int(reconnectWithin/drainBatchInterval), func(h *handler, ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, reconnectWithin)
		defer cancel()
		h.windDown(ctx)
		h.session.Expire(testamentsPublishedText)
	})
}

// markReconnecting records that the client of h must reconnect. It returns false if that was already recorded.
func (st *Set) markReconnecting(h *handler) bool {
	st.mu.Lock()
	defer st.mu.Unlock()
	first := !h.reconnecting
	h.reconnecting = true
	return first
}
