package registry

import (
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/internal/collections"
	"github.com/wamp-operator/wamp-operator/internal/namehash"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A procedure is identified by its name, the ProcedureKey. Within one replica, each name also has a number, its local id.
// Code that keeps state under that id must hold a reference on the name (Table.Hold). The table does so while the procedure
// has callees or is declared, a queue while calls wait, and a dealer while a session has registered it. Two referenced names
// never have the same id.
//
// A procedure's local id is the hash of its name. After a collision, the later name gets another id in the same hash bucket
// (slot). Which name comes first differs between replicas, so they exchange names and never local ids. Clients see other
// ids; see publicids.go.

const (
	// slotBits masks the bits of a procedure's id that select its slot (hash bucket).
	slotBits = (SlotCount - 1) << 3
	// unassignedIDBit is a bit that makes a procedure id match nothing. IDOf sets it if a procedure has no id yet and its hash is
	// already another procedure's id.
	unassignedIDBit = 1 << 63
)

// procedureIDs assigns unique, reference-counted local ids to procedure names.
type procedureIDs struct {
	mu           sync.RWMutex
	reserved     map[wamp.ID]idReservation
	reservedPeak collections.MapPeak
	// collisions maps a hash to the names that got another id because of a collision, and to their ids.
	collisions map[wamp.ID]map[ProcedureKey]wamp.ID
	// hasCollisions is true if any procedure has an id other than the hash of its name. While it is false, calls look up ids
	// without the mutex.
	hasCollisions atomic.Bool
	// attempts counts the alternative ids that were tried after collisions, and seeds the next one.
	attempts uint64
}

type idReservation struct {
	key      ProcedureKey
	refCount int
}

// Hash returns the hash of the key. Different keys can have the same hash.
func (k ProcedureKey) Hash() wamp.ID { return namehash.RegistrationID(k.Realm, k.Match, k.URI) }

// Hold reserves a router-local id for the procedure key, increments its reference count, and returns the id. No other key
// gets that id until each Hold is matched by a Release. The table retains the key's strings.
func (t *Table) Hold(key ProcedureKey) wamp.ID {
	n := &t.procedureIDs
	hash := key.Hash()
	n.mu.Lock()
	defer n.mu.Unlock()
	id := n.find(key, hash)
	if id&unassignedIDBit != 0 {
		id = n.resolveCollision(key, hash)
	}
	name := n.reserved[id]
	if name.refCount == 0 {
		name.key = key
	}
	name.refCount++
	n.reserved[id] = name
	return id
}

// Release drops a reference taken by Hold. The last Release frees the id.
func (t *Table) Release(id wamp.ID) {
	n := &t.procedureIDs
	n.mu.Lock()
	defer n.mu.Unlock()
	name := n.reserved[id]
	name.refCount--
	if name.refCount > 0 {
		n.reserved[id] = name
		return
	}
	collections.DeleteAndShrink(&n.reserved, id, &n.reservedPeak)
	hash := name.key.Hash()
	if hash == id {
		return
	}
	delete(n.collisions[hash], name.key)
	if len(n.collisions[hash]) == 0 {
		delete(n.collisions, hash)
	}
	n.hasCollisions.Store(len(n.collisions) > 0)
}

// IDOf returns the router-local id of the procedure key. If none is reserved (see [Table.Hold]), it returns an id that no
// other key currently uses.
func (t *Table) IDOf(key ProcedureKey) wamp.ID {
	hash := key.Hash()
	if p, ok := t.Procedures.Get(hash); ok && p.Key == key {
		return hash
	}
	t.procedureIDs.mu.RLock()
	defer t.procedureIDs.mu.RUnlock()
	return t.procedureIDs.find(key, hash)
}

// LikelyID returns the router-local id of the procedure key for routing a call, usually without taking a lock. If no id is
// reserved for key, a hash collision can make it return the id of another key. So the caller must check the key of any entry
// that it finds under the id.
func (t *Table) LikelyID(key ProcedureKey) wamp.ID {
	if t.procedureIDs.hasCollisions.Load() {
		return t.IDOf(key)
	}
	return key.Hash()
}

// KeyOf returns the procedure key with the given local id, and reports whether the id is in use.
func (t *Table) KeyOf(id wamp.ID) (ProcedureKey, bool) {
	t.procedureIDs.mu.RLock()
	defer t.procedureIDs.mu.RUnlock()
	name, ok := t.procedureIDs.reserved[id]
	return name.key, ok
}

// IDsWithHash returns the local ids in use whose keys have the given hash, in no order.
func (t *Table) IDsWithHash(hash wamp.ID) []wamp.ID {
	t.procedureIDs.mu.RLock()
	defer t.procedureIDs.mu.RUnlock()
	var ids []wamp.ID
	if name, ok := t.procedureIDs.reserved[hash]; ok && name.key.Hash() == hash {
		ids = append(ids, hash)
	}
	for _, id := range t.procedureIDs.collisions[hash] {
		ids = append(ids, id)
	}
	return ids
}

// find returns the local id of key or, if it has none, an id that no other key uses. mu must be held.
func (d *procedureIDs) find(key ProcedureKey, hash wamp.ID) wamp.ID {
	if id, ok := d.collisions[hash][key]; ok {
		return id
	}
	if name, ok := d.reserved[hash]; ok && name.key != key {
		return hash | unassignedIDBit
	}
	return hash
}

// resolveCollision resolves a hash collision: it assigns key a free id that falls into the same bucket of procedures as hash. mu
// must be held.
func (d *procedureIDs) resolveCollision(key ProcedureKey, hash wamp.ID) wamp.ID {
	id := hash
	for d.reserved[id].refCount > 0 {
		d.attempts++
		// Hashes are odd, so an even id cannot collide with the hash of a later name.
		id = wamp.ID(mix(d.attempts))&(1<<53-1)&^slotBits&^1 | hash&slotBits | 2
	}
	if d.collisions[hash] == nil {
		d.collisions[hash] = map[ProcedureKey]wamp.ID{}
	}
	d.collisions[hash][key] = id
	d.hasCollisions.Store(true)
	return id
}
