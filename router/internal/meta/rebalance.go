package meta

import (
	"math/rand/v2"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// rebalance implements wamp.session.rebalance. It asks up to "limit" sessions of the routers with more sessions than the
// average to reconnect. It returns each router's previous session count, and the number of sessions asked. A session with
// registrations, open calls or testaments stays connected; see Meta.move.
func (m *Meta) rebalance(a *arguments) (result, error) {
	limit, err := a.count(0, "limit")
	if err != nil {
		return result{}, err
	}
	callees := map[wamp.ID]bool{}
	for p := range m.realm.Procedures {
		for _, c := range p.Callees {
			callees[c.Session] = true
		}
	}
	type candidate struct {
		session wamp.ID
		replica string
	}
	var candidates []candidate
	counts, total := map[string]int{}, 0
	if m.replicas != nil {
		for _, name := range m.replicas() {
			counts[name] = 0
		}
	}
	for s := range m.realm.Sessions {
		if s.Session == a.caller.ID {
			continue
		}
		counts[s.Replica]++
		total++
		if !callees[s.Session] {
			candidates = append(candidates, candidate{s.Session, s.Replica})
		}
	}
	before := map[string]any{}
	for name, n := range counts {
		before[name] = n
	}
	rand.Shuffle(len(candidates), func(i, j int) { candidates[i], candidates[j] = candidates[j], candidates[i] })
	message, asked := (&command{Do: doMove}).encode(), 0
	for _, c := range candidates {
		if asked < limit && (counts[c.replica]-1)*len(counts) >= total && m.realm.SendToSession(c.session, message) {
			counts[c.replica]--
			asked++
		}
	}
	return result{kwargs: map[string]any{"sessions": before, "asked": asked}}, nil
}

// move ends a local session so that its client reconnects, as a draining router does. It does nothing if the session has
// registrations, open calls or testaments.
func (m *Meta) move(id wamp.ID) {
	s, callee, publisher, ok := m.connected.Session(id)
	if !ok {
		return
	}
	if callee.Registered() || publisher.HasTestaments() {
		return
	}
	calls, invocations := callee.OpenCalls()
	if calls == 0 && invocations == callee.ForgetOldCalls() {
		s.Expire("clients are being rebalanced: connect again")
	}
}
