package report

import (
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster"
)

// Forget drops what the recorder has kept for long enough. It must be called about once a minute.
func (r *Recorder) Forget() {
	now := time.Now()
	r.Past.forget(now)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.log.Expire(now) {
		r.changes++ // the log of incidents drops its lines
	}
}

// forget drops the earlier roles, and the procedures that were neither registered nor called for procedureKept.
func (p *Past) forget(now time.Time) {
	for key := range p.Realms.Node.DeclaredKeys {
		p.renew(key, now)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	expired := func(_ cluster.ProcedureKey, last *time.Time) bool { return now.Sub(*last) > procedureKept }
	maps.DeleteFunc(p.newer, expired)
	maps.DeleteFunc(p.older, expired)
	maps.DeleteFunc(p.roles, func(_ roleKey, versions []earlierRole) bool {
		return !slices.ContainsFunc(versions, func(r earlierRole) bool { return now.Sub(r.replaced) <= roleKept })
	})
}

// renew reports whether a procedure is remembered, and then keeps it for longer.
func (p *Past) renew(key cluster.ProcedureKey, now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, generation := range []map[cluster.ProcedureKey]*time.Time{p.newer, p.older} {
		if last := generation[key]; last != nil {
			*last = now // an assignment to the map would keep the caller's strings
			return true
		}
	}
	return false
}
