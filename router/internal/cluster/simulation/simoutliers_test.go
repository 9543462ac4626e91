package simulation

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// With some seeds, procedures have outlier detection, and some callees fail every call for a while.

// simOutliers is the declared outlier detection. An ejection lasts longer than a cluster needs to settle, and ends within the quiet
// phase after the faults.
var simOutliers = registry.OutlierDetection{Failures: 2, Base: 3 * disagreementWindow / 2, Most: 3 * disagreementWindow}

// simEjection is a period in which a callee is ejected. The field to is zero until the callee's replica ends the ejection.
type simEjection struct{ from, to time.Time }

// withOutliers is a simOption that declares outlier detection for some procedures, and makes some callees fail.
func withOutliers(w *simCluster) {
	w.outliers = true
	for _, what := range simProcedures {
		if slices.Contains([]string{"sim.rotate.c", "sim.last", "sim.random", "sim.local"}, what.uri) {
			key := what.key()
			d := w.net.declare[key]
			d.Invoke, d.Outliers = what.invoke, &simOutliers
			w.net.declare[key] = d
		}
	}
}

// failsCallNow reports whether the callee fails a call now. Every third callee fails all calls for one second.
func (c *simCallee) failsCallNow() bool {
	age := c.w.net.now.Sub(c.asked)
	return c.w.outliers && c.session%3 == 0 && age > 200*time.Millisecond && age < 1200*time.Millisecond && c.w.net.now.Before(c.w.end)
}

// eject ejects a callee, or readmits it if until is zero, and records the change for the judge.
func (w *simCluster) eject(n *simNode, callee *registry.Record, until time.Time) {
	found := n.core.Eject(callee, until)
	at := slices.IndexFunc(w.of[callee.Key.URI], func(c *simCallee) bool { return c.session == callee.Key.Session })
	if !found || at < 0 {
		return
	}
	c := w.of[callee.Key.URI][at]
	w.net.note("session %d of %s is ejected until %v", c.session, c.uri, until)
	if until.IsZero() {
		c.ejections[len(c.ejections)-1].to = w.net.now
		return
	}
	w.stats.Ejected++
	if c.failures == 0 || len(c.ejections) == 0 && c.failures < simOutliers.Failures {
		w.net.fail("session %d of %s was ejected after %d failures, too few for the outlier detection", c.session, c.uri, c.failures)
	}
	c.ejections = append(c.ejections, simEjection{from: w.net.now})
}

// ejectedBetween reports whether a member may have considered the callee ejected between two times.
func (c *simCallee) ejectedBetween(from, to time.Time) bool {
	return slices.ContainsFunc(c.ejections, func(e simEjection) bool {
		return !e.from.After(to) && (e.to.IsZero() || e.to.Add(disagreementWindow).After(from))
	})
}

// judgeEjected checks that an ejected callee gets no call that another one could have had.
func (w *simCluster) judgeEjected(c *simCallee, call *simCall) {
	s := w.net
	if len(c.ejections) == 0 || call.tried {
		return
	}
	last := c.ejections[len(c.ejections)-1]
	if known := last.from.Add(disagreementWindow); !last.to.IsZero() || call.begun.Before(known) || !w.hasStableLinks(c.node) {
		return
	}
	for _, o := range w.of[c.uri] {
		if o != c && o.isRegistered() && o.confirmed.Before(call.begun.Add(-disagreementWindow)) && !o.ejectedBetween(call.begun, s.now) &&
			!o.silentBetween(call.begun, s.now) && len(o.busy) == 0 && o.node.m.State == control.Ready && w.hasStableLinks(o.node) {
			s.fail("a call of %s at %s went to session %d at %s, which is ejected, and not to %d at %s", c.uri, call.node.id, c.session, c.node.id, o.session, o.node.id)
		}
	}
}

// hasStableLinks reports whether a member has had good links to all others for a while.
func (w *simCluster) hasStableLinks(n *simNode) bool {
	return !slices.ContainsFunc(w.net.runningMembers(), func(o *simNode) bool { return o != n && !w.net.hasStableLink(n, o, disagreementWindow) })
}

// judgeEjections checks after the quiet phase that the members agree on the ejected callees, and that no ejection lasts too long.
func (w *simCluster) judgeEjections() {
	for _, n := range w.readyRouters() {
		for _, what := range simProcedures {
			for _, e := range n.calleeList(what.uri).Entries {
				at := slices.IndexFunc(w.of[what.uri], func(c *simCallee) bool { return c.session == e.Session })
				c := w.of[what.uri][at]
				var last simEjection
				if len(c.ejections) > 0 {
					last = c.ejections[len(c.ejections)-1]
				}
				lasts := !last.from.IsZero() && last.to.IsZero()
				if lasts != (e.EjectedUntil != 0) || lasts && w.net.now.Sub(last.from) > simOutliers.Most+disagreementWindow/2 {
					w.net.fail("after the quiet phase, %s lists session %d of %s at %s as ejected until %d, which is outdated or overdue; the ejection began at %v and ended at %v",
						n.id, e.Session, what.uri, e.Member.ID, e.EjectedUntil, last.from, last.to)
				}
			}
		}
	}
}
