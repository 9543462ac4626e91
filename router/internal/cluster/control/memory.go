package control

import (
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The memory that registry entries use on every replica, in bytes and excluding their URIs. TestCountedMemoryIsTheLiveHeap
// compares the sums with the heap.
const (
	procedureSize = 440 // a procedure with its callee list, name and IDs
	calleeSize    = 70
	topicSize     = 290
	patternSize   = 120 // extra bytes for a procedure or topic that is a URI pattern
	recordSize    = 250 // one subscription or testament
	ownRecordSize = 100 // extra bytes for indexing a local record by its session
	rotationSize  = 200
)

// countMemory reports a change in the memory that a realm's registry records use.
func (m *Machine) countMemory(realm string, bytes int) {
	if m.CountMemory != nil {
		m.CountMemory(realm, bytes)
	}
}

// sizeOfRecord returns the bytes that the registry record e counts against its realm's memory. The parameter who is the
// record's router. It returns 0 for sessions, which are limited by their number instead.
func (m *Machine) sizeOfRecord(who *registry.Member, e *registry.Record) int {
	size := 0
	switch e.Key.Kind {
	case registry.SessionRecord:
		return 0
	case registry.RegistrationRecord:
		return calleeSize
	case registry.TestamentRecord:
		size = len(e.Detail)
	}
	if who == m.Self { // omit the URI, which is already charged to the local session
		return recordSize + ownRecordSize + size
	}
	return recordSize + len(e.Key.URI) + size
}

// sizeOfName returns the bytes that the procedure or topic of k counts against its realm's memory, excluding its
// registrations or subscriptions.
func sizeOfName(k *registry.RecordKey) int {
	size := topicSize
	if k.Kind == registry.RegistrationRecord {
		size = procedureSize
	}
	if k.Match != wamp.Exact {
		size += patternSize
	}
	return size + len(k.URI)
}
