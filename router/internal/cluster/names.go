package cluster

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// ProcedureID returns the ID that this replica uses for a procedure. It is stable while the procedure is declared or
// registered, or while HoldProcedureID reserves the ID.
func (n *Node) ProcedureID(key registry.ProcedureKey) wamp.ID { return n.table.IDOf(key) }

// ProcedureIDsWithHash returns this router's local IDs of all procedures whose names have the given hash, as computed by
// RegistrationID.
func (n *Node) ProcedureIDsWithHash(hash wamp.ID) []wamp.ID { return n.table.IDsWithHash(hash) }

// ProcedureID returns the ID that this replica uses for a procedure of the realm. It is stable while the procedure is
// declared or registered, or the ID is reserved.
func (r *Realm) ProcedureID(match wamp.Match, uri string) wamp.ID {
	return r.node.table.IDOf(r.key(match, uri))
}

// HoldProcedureID returns the ID that this replica uses for a procedure, and reserves it until ReleaseProcedureID. It
// retains uri without copying it.
func (r *Realm) HoldProcedureID(match wamp.Match, uri string) wamp.ID {
	return r.node.table.Hold(r.key(match, uri))
}

// ReleaseProcedureID undoes one call of HoldProcedureID.
func (r *Realm) ReleaseProcedureID(id wamp.ID) { r.node.table.Release(id) }

// PublicID returns the id that clients see for the registration of a session here, or 0 if the procedure has no callees.
func (r *Realm) PublicID(registration, session wamp.ID) wamp.ID {
	p, ok := r.node.table.Procedures.Get(registration)
	if !ok {
		return 0
	}
	entries := p.Callees().Entries
	for i := range slices.Backward(entries) { // a session that has just registered is at the end
		if entries[i].Session == session {
			return p.PublicIDOf(&entries[i])
		}
	}
	return p.PublicID()
}

// FindPublicID translates the registration ID that clients see to this router's local ID of the procedure. It returns false
// if the realm has no such registration.
func (r *Realm) FindPublicID(public wamp.ID) (wamp.ID, bool) {
	p, ok := r.node.table.FindPublic(public)
	if !ok || p.Key.Realm != r.name {
		return 0, false
	}
	return p.ID, true
}

// NewSubscriptionID returns the ID that clients see for a new subscription: the topic's existing ID, or else a random ID.
func (r *Realm) NewSubscriptionID(match wamp.Match, topic string) wamp.ID {
	t, ok := r.node.table.Topics.Find(r.key(match, topic))
	if ok {
		return t.ID
	}
	return wamp.RandomID()
}

func (r *Realm) key(match wamp.Match, uri string) registry.ProcedureKey {
	return registry.ProcedureKey{Realm: r.name, Match: match, URI: uri}
}
