package broker

import (
	"container/list"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A retained event cannot be deleted, so the testaments of clients that never return fill a realm over time. While
// testaments are more than half of the retained events, the oldest testament is therefore dropped first. A client or tenant
// (owners.go) could use that to displace the testaments of others, so an owner that stores far more than they do still loses
// its own events first.

const (
	// testamentOption is the option key with which routers mark a retained event as a testament.
	testamentOption = "testament"
	// A client or tenant loses its own retained events before another's testament if it stores more than heavyTenantFactor
	// times as much as the other, and more than 1/evictionExemptDivisor of the realm's limit. The second condition protects
	// a device that retains a few topics.
	heavyTenantFactor     = 2
	evictionExemptDivisor = 100
)

// markTestament adds an option to a retained event that identifies it as a testament.
func markTestament(e *events.Event) {
	e.Options = extendDict(e.Options, e.Options.Format, nil, func(w *wamp.DictWriter) { w.Bool(testamentOption, true) })
}

// isTestament reports whether a retained event is a testament.
func isTestament(e *events.Event) bool {
	marked, _ := e.Options.Bool(testamentOption)
	return marked
}

// testamentEntry locates a retained testament in the realm's list of testaments, and in the list of the client or tenant
// that it is accounted to, if any.
type testamentEntry struct {
	inRealm *list.Element
	owner   *tenantEvents
	inOwner *list.Element
}

// addTestament adds a retained event to the lists of testaments, if it is a testament. o is the client or tenant that the
// event is accounted to, or nil.
func (all *retainedByTenant) addTestament(at *list.Element, o *tenantEvents) {
	if !isTestament(eventAt(at)) {
		return
	}
	p := testamentEntry{inRealm: insertInOrder(&all.testaments, at), owner: o}
	if o != nil {
		p.inOwner = insertInOrder(&o.testaments, at)
	}
	all.testamentEntries[at] = p
}

// removeTestament removes a retained event from the lists of testaments, if it is a testament.
func (all *retainedByTenant) removeTestament(at *list.Element) {
	p, found := all.testamentEntries[at]
	if !found {
		return
	}
	delete(all.testamentEntries, at)
	all.testaments.Remove(p.inRealm)
	if p.owner != nil {
		p.owner.testaments.Remove(p.inOwner)
	}
}

// nextToDropAmongTestaments returns the event to drop while most retained events are testaments. That is the oldest
// testament, unless some client or tenant stores far more than the one that left this testament.
func (all *retainedByTenant) nextToDropAmongTestaments() *list.Element {
	oldest := firstOf(&all.testaments)
	if len(all.byHash) == 0 {
		return oldest
	}
	// tolerated is how much a client or tenant may store before its own events are dropped instead of the oldest testament.
	// If that testament has no owner, it is the total of all retained events without an owner.
	tolerated := all.unownedWeight
	if o := all.testamentEntries[oldest].owner; o != nil {
		tolerated = heavyTenantFactor * o.weight
	}
	heaviest, _ := all.byWeight.Min()
	switch {
	case heaviest.weight <= max(tolerated, all.evictionExemptWeight):
		return oldest
	// An owner whose retained events are mostly testaments is a tenant, not a single client. Drop its oldest testament, so
	// that the testaments of its departed clients do not displace its other events.
	case 2*heaviest.testaments.Len() > heaviest.events.Len():
		return firstOf(&heaviest.testaments)
	}
	return heaviest.oldest()
}
