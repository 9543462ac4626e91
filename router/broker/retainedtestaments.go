package broker

import (
	"container/list"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A retained event cannot be deleted, so the testaments of clients that never return fill a realm over time. While
// testaments are more than half of the retained events, the oldest testament is therefore dropped first. A client or tenant
// (owners.go) could use that to displace the testaments of others, so an owner that stores far more than they do still loses
// its own events first.

const (
	// testamentOption is the option key with which routers mark a retained event as a testament. Older routers ignore it,
	// but forward it.
	testamentOption = "testament"
	// An owner of retained events stores far more than another if it has more than farMoreFactor times the other's weight,
	// and more than 1/toleratedWeightDivisor of the realm's limit. The second condition protects a device that retains a few
	// topics.
	farMoreFactor          = 2
	toleratedWeightDivisor = 100
)

// markTestament adds testamentOption to a retained event.
func markTestament(e *cluster.Event) {
	e.Options = extend(e.Options, e.Options.Format, nil, func(w *wamp.DictWriter) { w.Bool(testamentOption, true) })
}

// isTestament reports whether a retained event is a testament. Testaments from routers before 0.9.0 lack testamentOption,
// and survive an upgrade. They are recognized by their author option, unless the client left with GOODBYE.
func isTestament(e *cluster.Event) bool {
	if marked, _ := e.Options.Bool(testamentOption); marked {
		return true
	}
	by, named := authorOf(e)
	return named && by.late && by.testament == testamentHash(e)^by.client<<1
}

// testamentEntry holds a retained testament's list elements in owners.testaments and, if it has an owner, in
// owner.testaments.
type testamentEntry struct {
	inRealm *list.Element
	owner   *owner
	inOwner *list.Element
}

// addTestament indexes an element of retained.order if it is a testament. o is nil for an event without an owner.
func (all *owners) addTestament(at *list.Element, o *owner) {
	if !isTestament(eventAt(at)) {
		return
	}
	p := testamentEntry{inRealm: insertInOrder(&all.testaments, at), owner: o}
	if o != nil {
		p.inOwner = insertInOrder(&o.testaments, at)
	}
	all.testamentEntries[at] = p
}

// removeTestament removes an element of retained.order from the lists of testaments, if it is a testament.
func (all *owners) removeTestament(at *list.Element) {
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
// testament, unless another owner stores far more than that testament's owner.
func (all *owners) nextToDropAmongTestaments() *list.Element {
	oldest := firstOf(&all.testaments)
	if len(all.byHash) == 0 {
		return oldest
	}
	tolerated := all.unowned // for a testament without an owner, compare with all unowned events together
	if o := all.testamentEntries[oldest].owner; o != nil {
		tolerated = farMoreFactor * o.weight
	}
	heaviest, _ := all.byWeight.Min()
	switch {
	case heaviest.weight <= max(tolerated, all.toleratedWeight):
		return oldest
	// An owner with mostly testaments is a tenant. Its departed users' testaments must not displace its other events.
	case 2*heaviest.testaments.Len() > heaviest.events.Len():
		return firstOf(&heaviest.testaments)
	}
	return heaviest.oldest()
}
