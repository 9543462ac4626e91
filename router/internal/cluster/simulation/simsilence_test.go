package simulation

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// With some seeds, routers find that callees answer no ping. The simulation has no pings, so it reports that to the state machine.

// simSilence is a period in which a session answers no ping. The field to is zero until its router has learned of the end.
type simSilence struct{ from, to time.Time }

// silenceRandomCallee makes a worker silent for a while, unless it has been silent before.
func (w *simCluster) silenceRandomCallee() {
	s := w.net
	workers := w.of[simProcedures[s.random.IntN(len(simProcedures))].uri]
	if len(workers) == 0 {
		return
	}
	c := workers[s.random.IntN(len(workers))]
	n := c.node
	if !c.isRegistered() || !c.client.silence.from.IsZero() {
		return
	}
	n.later(0, func() {
		s.note("session %d answers no ping", c.session)
		c.client.silence = simSilence{from: s.now}
		n.step(func(m *control.Machine) { m.Failover.SetSilent(c.session, true) })
		n.later(s.randomDuration(0, 2*disagreementWindow), func() {
			n.step(func(m *control.Machine) { m.Failover.SetSilent(c.session, false) })
			c.client.silence.to = s.now
		})
	})
}

// silentBetween reports whether a member may have considered the callee silent between two times.
func (c *simCallee) silentBetween(from, to time.Time) bool {
	silence := c.client.silence
	return !silence.from.IsZero() && !silence.from.After(to) && (silence.to.IsZero() || silence.to.Add(disagreementWindow).After(from))
}

// judgeSilent checks that a silent worker gets no new call without a key that another worker could have had.
func (w *simCluster) judgeSilent(c *simCallee, call *simCall) {
	silence := c.client.silence
	known := !silence.from.IsZero() && silence.to.IsZero() && call.begun.After(silence.from.Add(disagreementWindow/2))
	isPool := call.node.calleeList(c.uri).Open() && (c.invoke == registry.RoundRobin || c.invoke == registry.Random)
	if !known || !isPool || call.record.Key != "" || call.tried || !w.faultFreeSince(call.begun) {
		return
	}
	answers := func(o *simCallee) bool {
		return o.isRegistered() && o.confirmed.Before(call.begun.Add(-disagreementWindow)) && !o.silentBetween(call.begun, w.net.now) && !o.leaving
	}
	if slices.ContainsFunc(w.of[c.uri], answers) {
		w.net.fail("P2: a call went to session %d at %s, which is silent, although another worker answers pings: %v", c.session, c.node.id, call)
	}
}
