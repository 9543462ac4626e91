package broker

import (
	"container/list"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A retained event cannot be deleted, so the testaments of clients that never return fill a realm over time. While they
// are more than half of its retained events, the oldest testament is therefore dropped before any other state. An owner
// (owners.go) could use that to displace the testaments of the others, so one that stores far more still loses first.

const (
	// testamentOption marks a retained testament between replicas. Older routers ignore it, and pass it on.
	testamentOption = "testament"
	// An owner stores far more than another if it has more than farMoreFactor times the other's weight, and more than
	// one of modestShares parts of the realm's limit. The latter protects a device that retains a few topics.
	farMoreFactor = 2
	modestShares  = 100
)

// markTestament adds testamentOption to a retained event.
func markTestament(e *cluster.Event) {
	e.Options = extend(e.Options, e.Options.Format, nil, func(w *wamp.DictWriter) { w.Bool(testamentOption, true) })
}

// isTestament reports whether a retained event is a testament. Those of routers before 0.9.0 have no mark, and outlast
// an upgrade. Their author identifies them, unless the client said GOODBYE.
func isTestament(e *cluster.Event) bool {
	if marked, _ := e.Options.Bool(testamentOption); marked {
		return true
	}
	by, named := authorOf(e)
	return named && by.late && by.testament == testamentHash(e)^by.client<<1
}

// testamentPlace has the elements of a testament in owners.testaments and, if it has an owner, in owner.testaments.
type testamentPlace struct {
	inRealm *list.Element
	owner   *owner
	inOwner *list.Element
}

// addTestament indexes an element of retained.order if it is a testament. o is nil for an event without an owner.
func (all *owners) addTestament(at *list.Element, o *owner) {
	if !isTestament(eventAt(at)) {
		return
	}
	p := testamentPlace{inRealm: insertInOrder(&all.testaments, at), owner: o}
	if o != nil {
		p.inOwner = insertInOrder(&o.testaments, at)
	}
	all.testamentPlaces[at] = p
}

// removeTestament undoes addTestament.
func (all *owners) removeTestament(at *list.Element) {
	p, found := all.testamentPlaces[at]
	if !found {
		return
	}
	delete(all.testamentPlaces, at)
	all.testaments.Remove(p.inRealm)
	if p.owner != nil {
		p.owner.testaments.Remove(p.inOwner)
	}
}

// dispensableAmongTestaments returns the event to drop while most retained events are testaments.
func (all *owners) dispensableAmongTestaments() *list.Element {
	oldest := firstOf(&all.testaments)
	if len(all.byHash) == 0 {
		return oldest
	}
	tolerated := all.unowned // of all publishers without an owner together, as in dispensable
	if o := all.testamentPlaces[oldest].owner; o != nil {
		tolerated = farMoreFactor * o.weight
	}
	heaviest, _ := all.byWeight.Min()
	switch {
	case heaviest.weight <= max(tolerated, all.modest):
		return oldest
	case 2*heaviest.testaments.Len() > heaviest.events.Len(): // a tenant, whose departed users must not displace its state
		return firstOf(&heaviest.testaments)
	}
	return heaviest.oldest()
}
