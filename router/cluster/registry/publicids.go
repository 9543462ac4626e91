package registry

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The public id of a registration or subscription is the one that clients see. It is random, and new whenever
// the first callee or subscriber comes. Some clients keep their ids over a reconnect, and fail or handle each
// event twice if they get the same id again. Later sessions take over the id, and each record has it.
//
// Sessions that came without knowing of each other have different ids: callees on both sides of a split, or
// first subscribers at different replicas. Each keeps its id, and all of these ids are found.

// PublicID returns the id that clients see for the procedure: that of its oldest callee that has not left.
func (p *Procedure) PublicID() wamp.ID { return wamp.ID(p.publicID.Load()) }

// PublicIDOf returns the id that a callee of the procedure has got.
func (p *Procedure) PublicIDOf(e *Entry) wamp.ID {
	if e.PublicID == 0 {
		return p.ID
	}
	return e.PublicID
}

// FindPublic returns the procedure that has a public id. It also accepts the hash of the name, which is
// the public id of a procedure that was first registered beside a router of release 0.3.0.
func (t *Table) FindPublic(id wamp.ID) (*Procedure, bool) {
	if p, ok := t.byPublicID.Get(id); ok {
		return p, true
	}
	return t.Procedures.Get(id)
}

// indexPublicIDs updates the index of the public ids for a procedure whose list is about to be replaced.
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

// updatePublicID sets the id that clients see from the list that the procedure is about to get.
func (p *Procedure) updatePublicID(after *CalleeList) {
	if oldest := after.Find(func(e *Entry) bool { return !e.Left() }); oldest != nil {
		p.publicID.Store(uint64(p.PublicIDOf(oldest)))
	} else if len(after.Entries) > 0 && p.PublicID() == 0 {
		p.publicID.Store(uint64(p.PublicIDOf(&after.Entries[0])))
	}
}

// publicIDs appends the different ids in the records of the callees. There is nearly always one.
func (v *CalleeList) publicIDs(ids []wamp.ID) []wamp.ID {
	if index := v.index.Load(); index != nil {
		return append(ids, index.publicIDs...)
	}
	for i := range v.Entries {
		ids = appendNew(ids, v.Entries[i].PublicID)
	}
	return ids
}
