package registry

import (
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/internal/base/shrink"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A procedure is identified by its name, the ProcedureKey. Within one replica a number stands for the name: its
// local id. Whoever keeps state under that id holds the name meanwhile: the table while the procedure has callees
// or is declared, a line while calls wait, a dealer while a session has registered it. Two names that are held
// never have the same id.
//
// The id is the hash of the name, unless another name holds that already. Then the name is displaced to an id of
// the same slot. Which name comes first differs between replicas, so they exchange names and never local ids.
// Clients see neither of these; see publicids.go.

const (
	// slotBits are the bits of an id that SlotOf reads.
	slotBits = (SlotCount - 1) << 3
	// unassigned is set in the id of a name that is not held, and whose hash another name holds. No state is
	// found under such an id.
	unassigned = 1 << 63
)

// names are the names that are held.
type names struct {
	mu       sync.RWMutex
	held     map[wamp.ID]heldName
	heldPeak shrink.Peak
	// displaced are the ids of the held names that do not have their hash, by that hash.
	displaced map[wamp.ID]map[ProcedureKey]wamp.ID
	// anyDisplaced reports whether displaced has entries, so that calls need no lock otherwise.
	anyDisplaced atomic.Bool
	// attempts counts the ids that were tried for displaced names.
	attempts uint64
}

type heldName struct {
	key     ProcedureKey
	holders int
}

// Hash returns the hash of the name. Different names can have the same one.
func (k ProcedureKey) Hash() wamp.ID { return RegistrationID(k.Realm, k.Match, k.URI) }

// Hold returns the local id of a name. No other name gets that id until each Hold has had its Release. The
// strings of the key are kept.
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

// Release ends one Hold.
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

// IDOf returns the local id of a name. For a name that is not held it returns an id that no other name holds
// at the moment.
func (t *Table) IDOf(key ProcedureKey) wamp.ID {
	hash := key.Hash()
	if p, ok := t.Procedures.Get(hash); ok && p.Key == key {
		return hash
	}
	t.names.mu.RLock()
	defer t.names.mu.RUnlock()
	return t.names.find(key, hash)
}

// LikelyID is IDOf for the path of a call, and usually takes no lock. For a name that is not held it may return
// the id of another one. So the caller must compare the name of what it finds.
func (t *Table) LikelyID(key ProcedureKey) wamp.ID {
	if t.names.anyDisplaced.Load() {
		return t.IDOf(key)
	}
	return key.Hash()
}

// KeyOf returns the name that holds a local id.
func (t *Table) KeyOf(id wamp.ID) (ProcedureKey, bool) {
	t.names.mu.RLock()
	defer t.names.mu.RUnlock()
	name, ok := t.names.held[id]
	return name.key, ok
}

// IDsWithHash returns the local ids of all held names that have a hash, in no order.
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

// HeldNames returns the number of names that are held.
func (t *Table) HeldNames() int {
	t.names.mu.RLock()
	defer t.names.mu.RUnlock()
	return len(t.names.held)
}

// find implements IDOf. mu must be held.
func (n *names) find(key ProcedureKey, hash wamp.ID) wamp.ID {
	if id, ok := n.displaced[hash][key]; ok {
		return id
	}
	if name, ok := n.held[hash]; ok && name.key != key {
		return hash | unassigned
	}
	return hash
}

// displace returns a free id in the slot of a name whose hash is taken. mu must be held.
func (n *names) displace(key ProcedureKey, hash wamp.ID) wamp.ID {
	id := hash
	for n.held[id].holders > 0 {
		n.attempts++
		// Hashes are odd, so an even id displaces no further name.
		id = wamp.ID(mix(n.attempts))&(1<<53-1)&^slotBits&^1 | hash&slotBits | 2
	}
	if n.displaced[hash] == nil {
		n.displaced[hash] = map[ProcedureKey]wamp.ID{}
	}
	n.displaced[hash][key] = id
	n.anyDisplaced.Store(true)
	return id
}
