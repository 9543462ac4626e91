package control

import "github.com/wamp-operator/wamp-operator/router/cluster/registry"

// What the lists take on every replica, in bytes and besides the URIs. TestCountedMemoryIsTheLiveHeap compares the
// sums with the heap.
const (
	procedureSize = 440 // the procedure, its list, its name and its ids
	calleeSize    = 70
	topicSize     = 290
	patternSize   = 120 // in addition to procedureSize or topicSize
	recordSize    = 250 // a subscription or testament in a list
	ownRecordSize = 100 // in addition, in the index of the own list
	rotationSize  = 200
)

// count reports a change in the memory that the lists of a realm take.
func (m *Machine) count(realm string, bytes int) {
	if m.CountMemory != nil {
		m.CountMemory(realm, bytes)
	}
}

// sizeOfRecord returns what a record of a member takes. Sessions are bounded by their number instead.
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
	if who == m.Self { // its session has counted the URI
		return recordSize + ownRecordSize + size
	}
	return recordSize + len(e.Key.URI) + size
}

// sizeOfName returns what the procedure or topic of a record takes besides its records.
func sizeOfName(k *registry.RecordKey) int {
	size := topicSize
	if k.Kind == registry.RegistrationRecord {
		size = procedureSize
	}
	if k.Match != registry.Exact {
		size += patternSize
	}
	return size + len(k.URI)
}
