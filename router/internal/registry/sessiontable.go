package registry

import (
	"math/bits"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// sessionTable indexes the entries of a long CalleeList by session ID. It is a hash table with linear probing, whose length
// is a power of two and at least twice the number of callees. Each element is an entry's index plus 1, or 0 if it is free.
//
// Successive versions of a CalleeList that share a backing array also share the sessionTable. Elements are only added, and
// each version ignores indexes beyond its own length. So the table can be read without a lock while a callee is added.
type sessionTable []uint32

// newSessionTable returns a table that indexes entries, sized for cap(entries) callees.
func newSessionTable(entries []Entry) sessionTable {
	t := make(sessionTable, 1<<bits.Len(uint(2*cap(entries)-1)))
	for i := range entries {
		*t.freeElement(entries[i].Session) = uint32(i + 1)
	}
	return t
}

// add indexes the last element of entries. Concurrent readers are allowed.
func (t sessionTable) add(entries []Entry) {
	atomic.StoreUint32(t.freeElement(entries[len(entries)-1].Session), uint32(len(entries)))
}

func (t sessionTable) freeElement(session wamp.ID) *uint32 {
	at := t.start(session)
	for t[at] != 0 {
		at = t.next(at)
	}
	return &t[at]
}

// find returns the first of the entries that belongs to session at the router member, or nil.
func (t sessionTable) find(entries []Entry, member *Member, session wamp.ID) *Entry {
	for at := t.start(session); ; at = t.next(at) {
		i := int(atomic.LoadUint32(&t[at])) - 1
		if i < 0 {
			return nil
		}
		if i < len(entries) && entries[i].Session == session && entries[i].Member == member {
			return &entries[i]
		}
	}
}

func (t sessionTable) start(session wamp.ID) int { return int(mix(uint64(session)) & uint64(len(t)-1)) }

func (t sessionTable) next(at int) int { return (at + 1) & (len(t) - 1) }
