package simulation

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// simTerms checks the terms of exclusive procedures and services. It allows the exception that P8 states: if all routers that know the
// latest term are lost or cut off, the next term is taken from a clock that may be behind.
type simTerms struct {
	count int
	// judges holds the checker of each procedure or service, and latest its latest term. Both are keyed by name.
	judges map[string]*judge.Terms[*simService]
	latest map[string]uint64
	// witnesses has, by term, the routers that have listed it.
	witnesses map[uint64][]*simNode
	// listed has, by term, when a router first listed it.
	listed map[uint64]time.Time
}

func newSimTerms() simTerms {
	return simTerms{
		judges:    map[string]*judge.Terms[*simService]{},
		latest:    map[string]uint64{},
		witnesses: map[uint64][]*simNode{},
		listed:    map[uint64]time.Time{},
	}
}

// watch records the terms that a router lists.
func (t *simTerms) watch(n *simNode) {
	notify := n.m.Table.OnCalleesChange
	n.m.Table.OnCalleesChange = func(p *registry.Procedure) {
		entries := p.Callees().Entries
		for i := range entries {
			term := entries[i].Standing().Term
			if t.listed[term].IsZero() {
				t.listed[term] = n.net.now
			}
			if term != 0 && !slices.Contains(t.witnesses[term], n) {
				t.witnesses[term] = append(t.witnesses[term], n)
			}
		}
		notify(p)
	}
}

// observe checks the callees that get the calls of a procedure or service now.
func (t *simTerms) observe(name string, active []simActivation) error {
	if len(active) == 0 {
		return nil
	}
	now := active[0]
	latest := t.latest[name]
	n := now.Callee.node
	if t.judges[name] == nil || now.Term < latest && t.unknownAt(n, latest) && t.withinSkew(n.net, latest, now.Term) {
		t.judges[name] = &judge.Terms[*simService]{}
	}
	if now.Term != latest {
		t.latest[name] = now.Term
		t.count++
	}
	return t.judges[name].Observe(name, active...)
}

// unknownAt reports whether clocks are skewed, and a router reaches no router that has listed a term.
func (t *simTerms) unknownAt(n *simNode, term uint64) bool {
	s := n.net
	return s.skew > 0 && !slices.ContainsFunc(t.witnesses[term], func(witness *simNode) bool {
		return !witness.dead && (witness == n || !s.wereSeparated(witness, n, s.now, s.now))
	})
}

// withinSkew reports whether the term next was chosen after the term former, by no more than the possible difference between clocks.
func (t *simTerms) withinSkew(s *simNet, former, next uint64) bool {
	gap := t.listed[next].Sub(t.listed[former])
	drift := s.now.Sub(simEpoch) / 50
	return gap > 0 && gap <= 2*s.skew+drift
}
