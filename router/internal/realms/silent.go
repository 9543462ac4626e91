package realms

import (
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/internal/loglimit"
	"github.com/wamp-operator/wamp-operator/internal/netio/liveness"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// calleeLiveness detects the callees of this router that have become unreachable or unresponsive.
type calleeLiveness struct {
	monitor *liveness.Monitor
	// limits maps a registration ID to its liveness limits, which derive from spec.failover and spec.invoke.
	limits atomic.Pointer[map[wamp.ID]liveness.Limits]
	// unreachable counts how often a callee became unreachable.
	unreachable atomic.Uint64
	logLimit    loglimit.Limit
}

// declareLivenessLimits applies failover.unreachableAfter and failover.unresponsiveAfter of the declared procedures, also to
// callees that are already registered.
func (st *Set) declareLivenessLimits(declared map[cluster.ProcedureKey]cluster.Declaration) {
	limits := map[wamp.ID]liveness.Limits{}
	for key, d := range declared {
		limit := liveness.Limits{Probed: d.Invoke == cluster.First || d.Invoke == cluster.Last}
		if f := d.Failover; f != nil {
			limit.Unreachable = f.UnreachableAfter
			limit.Unresponsive = f.UnresponsiveAfter
		}
		if limit != (liveness.Limits{}) {
			limits[st.Node.ProcedureID(key)] = limit
		}
	}
	st.calleeLiveness.limits.Store(&limits)
	if len(limits) == 0 {
		return
	}
	for _, h := range st.all() {
		if conn := h.session.Liveness(); conn != nil {
			conn.Watch().Wake()
		}
	}
}

// allowPings enables pings on RawSocket for a client that is known to answer them.
func (h *handler) allowPings() {
	if conn := h.session.Liveness(); conn != nil && h.session.AnswersRawSocketPings() {
		conn.SetRawSocketPings(true)
	}
}

// watchLiveness starts to monitor whether the callee still responds. Monitoring lasts from the session's first REGISTER until
// unwatchLiveness.
func (h *handler) watchLiveness() {
	if conn := h.session.Liveness(); conn != nil {
		h.set.calleeLiveness.monitor.Watch(conn, watchedCallee{h})
	}
}

func (h *handler) unwatchLiveness() {
	if conn := h.session.Liveness(); conn != nil {
		conn.Attach(nil)
	}
}

// watchedCallee implements liveness.Callee.
type watchedCallee struct{ *handler }

func (c watchedCallee) Limits() liveness.Limits {
	if declared := c.set.calleeLiveness.limits.Load(); declared != nil {
		return c.dealer.SilenceLimits(*declared)
	}
	return liveness.Limits{}
}

func (c watchedCallee) SetUnreachable(unreachable bool) {
	r, s := c.set, c.session
	r.Node.SetUnreachable(s.ID, unreachable)
	message := "callee is reachable again"
	if unreachable {
		message = "callee is unreachable"
		r.calleeLiveness.unreachable.Add(1)
	}
	r.Log.Event(&r.calleeLiveness.logLimit, message, func() []any {
		return []any{"realm", s.Realm, "session", uint64(s.ID), "authid", session.TruncateName(s.Identity.AuthID)}
	})
}

func (c watchedCallee) HasUnansweredCall() bool {
	_, invocations := c.dealer.OpenCalls()
	return invocations > 0
}

func (c watchedCallee) HasResendableCall() bool { return c.dealer.CanGiveUpCalls(c.canResend) }
func (c watchedCallee) ResendCallsElsewhere()   { c.dealer.GiveUpCalls(c.canResend) }

func (c watchedCallee) canResend(registration wamp.ID) bool {
	return c.realm.Cluster.CanResend(registration, c.session.ID)
}

// UnreachableCount returns how often a callee became unreachable.
func (st *Set) UnreachableCount() uint64 { return st.calleeLiveness.unreachable.Load() }

// WatchCallees detects unreachable and unresponsive callees until the router closes.
func (st *Set) WatchCallees() { st.calleeLiveness.monitor.Run(st.ctx) }
