package registry

import (
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/internal/base/shrink"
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
	// unassigned is a bit that makes a procedure id match nothing. IDOf sets it if a procedure has no id yet and its hash is
	// already another procedure's id.
	unassigned = 1 << 63
)

// names assigns unique, reference-counted local ids to procedure names.
type names struct {
	mu       sync.RWMutex
	held     map[wamp.ID]heldName
	heldPeak shrink.Peak
	// displaced maps a hash to the names that got another id because of a collision, and to their ids.
	displaced map[wamp.ID]map[ProcedureKey]wamp.ID
	// hasCollisions is true if any procedure has an id other than the hash of its name. While it is false, calls look up ids
	// without the mutex.
	anyDisplaced atomic.Bool
	// attempts counts the alternative ids that were tried after collisions, and seeds the next one.
	attempts uint64
}

type heldName struct {
	key     ProcedureKey
	holders int
}

// Hash returns the hash of the key. Different keys can have the same hash.
func (k ProcedureKey) Hash() wamp.ID { return RegistrationID(k.Realm, k.Match, k.URI) }

// Hold reserves a router-local id for the procedure key, increments its reference count, and returns the id. No other key
// gets that id until each Hold is matched by a Release. The table retains the key's strings.
func (t *Table) Hold(key ProcedureKey) wamp.ID {
	n := &t.names
	hash := key.Hash()
	n.mu.Lock()
	defer n.mu.Unlock()
	id := n.find(key, hash)
	if id&unassigned != 0 {
		id = n.displace(key, hash)
	}
	name := n.held[id]
	if name.holders == 0 {
		name.key = key
	}
	name.holders++
	n.held[id] = name
	return id
}

// Release drops a reference taken by Hold. The last Release frees the id.
func (t *Table) Release(id wamp.ID) {
	n := &t.names
	n.mu.Lock()
	defer n.mu.Unlock()
	name := n.held[id]
	name.holders--
	if name.holders > 0 {
		n.held[id] = name
		return
	}
	shrink.Delete(&n.held, id, &n.heldPeak)
	hash := name.key.Hash()
	if hash == id {
		return
	}
	delete(n.displaced[hash], name.key)
	if len(n.displaced[hash]) == 0 {
		delete(n.displaced, hash)
	}
	n.anyDisplaced.Store(len(n.displaced) > 0)
}

// IDOf returns the router-local id of the procedure key. If none is reserved (see [Table.Hold]), it returns an id that no
// other key currently uses.
func (t *Table) IDOf(key ProcedureKey) wamp.ID {
	hash := key.Hash()
	if p, ok := t.Procedures.Get(hash); ok && p.Key == key {
		return hash
	}
	t.names.mu.RLock()
	defer t.names.mu.RUnlock()
	return t.names.find(key, hash)
}

// LikelyID returns the router-local id of the procedure key for routing a call, usually without taking a lock. If no id is
// reserved for key, a hash collision can make it return the id of another key. So the caller must check the key of any entry
// that it finds under the id.
func (t *Table) LikelyID(key ProcedureKey) wamp.ID {
	if t.names.anyDisplaced.Load() {
		return t.IDOf(key)
	}
	return key.Hash()
}

// KeyOf returns the procedure key with the given local id, and reports whether the id is in use.
func (t *Table) KeyOf(id wamp.ID) (ProcedureKey, bool) {
	t.names.mu.RLock()
	defer t.names.mu.RUnlock()
	name, ok := t.names.held[id]
	return name.key, ok
}

// IDsWithHash returns the local ids in use whose keys have the given hash, in no order.
func (t *Table) IDsWithHash(hash wamp.ID) []wamp.ID {
	t.names.mu.RLock()
	defer t.names.mu.RUnlock()
	var ids []wamp.ID
	if name, ok := t.names.held[hash]; ok && name.key.Hash() == hash {
		ids = append(ids, hash)
	}
	for _, id := range t.names.displaced[hash] {
		ids = append(ids, id)
	}
	return ids
}

// HeldNames returns the number of procedure names for which this router has reserved an id.
func (t *Table) HeldNames() int {
	t.names.mu.RLock()
	defer t.names.mu.RUnlock()
	return len(t.names.held)
}

// find returns the local id of key or, if it has none, an id that no other key uses. mu must be held.
func (n *names) find(key ProcedureKey, hash wamp.ID) wamp.ID {
	if id, ok := n.displaced[hash][key]; ok {
		return id
	}
	if name, ok := n.held[hash]; ok && name.key != key {
		return hash | unassigned
	}
	return hash
}

// displace resolves a hash collision: it assigns key a free id that falls into the same bucket of procedures as hash. mu
// must be held.
func (n *names) displace(key ProcedureKey, hash wamp.ID) wamp.ID {
	id := hash
	for n.held[id].holders > 0 {
		n.attempts++
		// Hashes are odd, so an even id cannot collide with the hash of a later name.
		id = wamp.ID(mix(n.attempts))&(1<<53-1)&^slotBits&^1 | hash&slotBits | 2
	}
	if n.displaced[hash] == nil {
		n.displaced[hash] = map[ProcedureKey]wamp.ID{}
	}
	n.displaced[hash][key] = id
	n.anyDisplaced.Store(true)
	return id
}
