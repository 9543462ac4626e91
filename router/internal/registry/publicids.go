package registry

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The public id of a registration or subscription is the id that clients see. It is chosen at random whenever the first
// callee or subscriber arrives. Some clients keep their ids over a reconnect, and fail or handle each event twice if they
// get the same id again. Later callees or subscribers adopt the existing id, and each record carries it.
//
// Sessions that arrive concurrently can get different public ids: callees on both sides of a split, or first subscribers at
// different replicas. Each session keeps its id, and lookups accept all of these ids.

// PublicID returns the registration id that clients see for the procedure. It is the id of the oldest callee that is still
// registered.
func (p *Procedure) PublicID() wamp.ID { return wamp.ID(p.publicID.Load()) }

// PublicIDOf returns the registration id that was assigned to the callee e for clients to see.
func (p *Procedure) PublicIDOf(e *Entry) wamp.ID {
	if e.PublicID == 0 {
		return p.ID
	}
	return e.PublicID
}

// FindPublic returns the procedure with the given client-visible registration id.
func (t *Table) FindPublic(id wamp.ID) (*Procedure, bool) {
	return t.byPublicID.Get(id)
}

// indexPublicIDs updates the index from client-visible registration ids to procedures, when the callee list of p is about to
// be replaced. The parameters before and after are the old and the new list.
func (t *Table) indexPublicIDs(p *Procedure, before, after *CalleeList) {
	old := before.publicIDs(make([]wamp.ID, 0, 2))
	current := after.publicIDs(make([]wamp.ID, 0, 2))
	for _, id := range current {
		if !slices.Contains(old, id) {
			t.byPublicID.Set(id, p)
		}
	}
	for _, id := range old {
		if !slices.Contains(current, id) {
			t.byPublicID.Delete(id)
		}
	}
}

// updatePublicID sets the registration id that clients see for p, given its next callee list.
func (p *Procedure) updatePublicID(after *CalleeList) {
	if oldest := after.Find(func(e *Entry) bool { return !e.Left() }); oldest != nil {
		p.publicID.Store(uint64(p.PublicIDOf(oldest)))
	} else if len(after.Entries) > 0 && p.PublicID() == 0 {
		p.publicID.Store(uint64(p.PublicIDOf(&after.Entries[0])))
	}
}

// publicIDs appends the callees' distinct client-visible registration ids to ids. There is nearly always exactly one.
func (l *CalleeList) publicIDs(ids []wamp.ID) []wamp.ID {
	if index := l.index.Load(); index != nil {
		return append(ids, index.publicIDs...)
	}
	for i := range l.Entries {
		ids = appendNew(ids, l.Entries[i].PublicID)
	}
	return ids
}
