package simulation

import (
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// simServices are exclusive services. Each has the procedures simServiceProcedures below its name.
var (
	simServices          = map[string]registry.Policy{"billing": registry.First, "mail": registry.Single}
	simServiceProcedures = []string{".a", ".b", ".c"}
)

const (
	// simLeaseURI is the procedure through which callees take the lease of their service.
	simLeaseURI      = "billing.a"
	simLeaseDuration = 2 * time.Second
)

func serviceDeclarations() map[registry.ProcedureKey]registry.Declaration {
	declared := map[registry.ProcedureKey]registry.Declaration{}
	for name, invoke := range simServices {
		d := registry.Declaration{Invoke: invoke, Override: true, Service: name, Failover: &registry.Failover{
			Exclusive: true, Prefer: []string{"i1*"}, ReturnWithin: 500 * time.Millisecond, FailbackAfter: 300 * time.Millisecond,
			FinishWithin: time.Second, LeaseDuration: simLeaseDuration,
		}}
		declared[registry.ServiceKey("realm1", name)] = d
		d.Covers = new(d)
		declared[registry.ProcedureKey{Realm: "realm1", Match: wamp.Prefix, URI: name + "."}] = d
	}
	return declared
}

// serviceURIs returns the procedures of all services, in a random order.
func (w *simFailover) serviceURIs() (uris []string) {
	for name := range simServices {
		for _, procedure := range simServiceProcedures {
			uris = append(uris, name+procedure)
		}
	}
	slices.Sort(uris)
	w.net.random.Shuffle(len(uris), func(i, j int) { uris[i], uris[j] = uris[j], uris[i] })
	return uris
}

// keepLease renews the lease of a callee until its session or its replica ends. After that, the callee's job runs until leasedUntil.
func (w *simFailover) keepLease(c *simService) {
	n := c.node
	key := registry.ProcedureKey{Realm: "realm1", URI: simLeaseURI}
	sent := w.net.now
	answered := func(l election.LeaseResult) {
		switch {
		case c.closed:
			return
		case l.Error != nil:
		case l.Held && !l.Recalled:
			c.leasedUntil = sent.Add(l.Duration)
			w.leases++
		default:
			c.leasedUntil = time.Time{}
			n.later(0, func() { n.step(func(m *control.Machine) { m.Failover.ReleaseLease(key, c.session) }) })
		}
		pause := 20 * time.Millisecond
		w.net.after(pause, func() { w.keepLease(c) })
	}
	n.later(w.net.randomDuration(0, 5*time.Millisecond), func() {
		if !c.closed {
			n.step(func(m *control.Machine) {
				m.Failover.Lease(election.LeaseRequest{Procedure: key, Session: c.session, Wait: true}, answered)
			})
		}
	})
}

// judgeServices checks that one session gets the calls of a service, in one term, and none while another has its lease.
func (w *simFailover) judgeServices() {
	if w.net.quorum == 0 {
		return
	}
	for _, name := range []string{"billing", "mail"} {
		var all []simActivation
		for _, procedure := range simServiceProcedures {
			all = append(all, w.activeCallees(name+procedure)...)
		}
		w.report(w.terms.observe("the service "+name, all))
		if len(all) == 0 || !strings.HasPrefix(simLeaseURI, name) {
			continue
		}
		for _, c := range w.services {
			w.report(judge.CheckLease(all[0].Callee, c, c.leasedUntil.Sub(w.net.now)))
		}
	}
}

// judgeJoinedProcedures checks that the holder of a service has no tenure of its own in a procedure that names the
// service, unless that procedure waits for a larger term.
func (w *simFailover) judgeJoinedProcedures() {
	for _, n := range w.net.nodes {
		if n.dead {
			continue
		}
		for _, procedure := range simServiceProcedures {
			own := n.calleeList("billing" + procedure).Holder()
			if own == nil || own.Handle == nil || own.Standing().Service == "" || !own.Standing().Phase.Holds() {
				continue
			}
			holder := n.calleeList(registry.ServiceKey("realm1", own.Standing().Service).URI).Holder()
			if holder != nil && holder.Session == own.Session && holder.Standing().Term >= own.Standing().Term {
				w.net.fail("session %d holds both its service and billing%s at %s", own.Session, procedure, n.id)
			}
		}
	}
}

// judgeServicesAfterFaults checks that one session serves all procedures of each service that has an instance.
func (w *simFailover) judgeServicesAfterFaults(n *simNode) {
	for _, name := range []string{"billing", "mail"} {
		election := n.calleeList(registry.ServiceKey("realm1", name).URI)
		holder := election.Holder()
		if len(election.Entries) > 0 && holder == nil || election.Find((*registry.Entry).Left) != nil || len(election.Rivals()) > 0 {
			w.net.fail("after the quiet phase, the service %s lacks a holder, or has a rival or departed instance, at %s", name, n.id)
		}
		for _, procedure := range simServiceProcedures {
			v, all := n.calleeList(name+procedure), w.activeCallees(name+procedure)
			if len(v.Entries) > 0 && holder == nil || v.SameSession(holder) != nil && (len(all) != 1 || all[0].Callee.session != holder.Session) {
				w.net.fail("after the quiet phase, %s is not served by the active instance of its service at %s", name+procedure, n.id)
			}
		}
	}
}
