package realms

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// minorityEvery is how often a replica looks for sessions that it cannot serve without a majority. Each is sent
	// away at the look after the one that found it, so that its last answers arrive, and a short split ends none.
	minorityEvery = 500 * time.Millisecond

	minorityGoodbye = "this router cannot reach more than half of the routers: connect again to reach another one"
)

// WatchMinority sends sessions away while the replica is in the minority, until the replica closes: the callees of
// exclusive procedures, and callers that it had to refuse. Both can work only at the majority. All others stay.
func (r *Set) WatchMinority() {
	ticker := time.NewTicker(minorityEvery)
	defer ticker.Stop()
	var due map[wamp.ID]bool
	for {
		select {
		case <-r.ctx.Done():
			return
		case <-ticker.C:
			due = r.sendToMajority(due)
		}
	}
}

// sendToMajority sends the sessions away that are due, and returns those that are due next.
func (r *Set) sendToMajority(due map[wamp.ID]bool) (next map[wamp.ID]bool) {
	var refused []wamp.ID
	for realm := range r.All {
		refused = append(refused, realm.Dealer.TakeRefusedInMinority()...)
	}
	if !r.Node.Minority() {
		return nil
	}
	next = r.Node.ExclusiveCallees()
	for _, id := range refused {
		next[id] = true
	}
	sent := 0
	for id := range due {
		delete(next, id)
		if s, _, _, ok := r.Session(id); ok && s.Open() {
			s.Expire(minorityGoodbye)
			sent++
		}
	}
	if sent > 0 {
		r.Log.Warn("sending clients away because this router is in the minority", "sessions", sent)
	}
	return next
}

// noteExclusiveInMinority has a session sent away that wants to register an exclusive procedure in the minority.
func (h *handler) noteExclusiveInMinority(register *wamp.Message) {
	if !h.set.Node.Minority() {
		return
	}
	name, _ := register.Dict.Str("match")
	match, err := wamp.ParseMatch(name)
	if err != nil {
		return
	}
	d := h.set.Node.Declaration(cluster.ProcedureKey{Realm: h.realm.Name, Match: match, URI: register.URI})
	if d != nil && d.Failover != nil && d.Failover.Exclusive {
		h.realm.Dealer.NoteRefusedInMinority(h.session.ID)
	}
}
