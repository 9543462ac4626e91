package broker

import (
	"cmp"
	"container/list"

	"github.com/cespare/xxhash/v2"
	"github.com/google/btree"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A retained event has an owner if its publisher may use the topic only because of a permission with {authid} or an
// attribute. Such clients or tenants are kept apart, so one of them must not displace the events of the others. When a
// realm has too many retained events, the owner that stores most therefore loses its oldest one.

const (
	// ownerOption is the option that holds a hash of the owner's name between replicas. Older routers ignore it.
	ownerOption = "owner"
	// ownerBits keeps that hash exact in all serializations.
	ownerBits = 53
	// ownersDegree is the degree of owners.byWeight.
	ownersDegree = 16
)

// markOwner adds the owner to the options of a retained event, if it has one.
func (c *Client) markOwner(e *cluster.Event) {
	s := c.session
	rules := s.Access.Load()
	own := s.RoleIn(rules)
	shared := rules.Role(s.Identity.Role.Name)
	if own == shared || shared.Allows(auth.Publish, e.Topic) || !own.Allows(auth.Publish, e.Topic) {
		return
	}
	name := s.Identity.AuthID
	if shared.ForClient("", s.Identity.Attributes).Allows(auth.Publish, e.Topic) {
		name = "." + s.Identity.Attributes.Get(shared.UnfilledAttribute()) // an authid with a dot owns nothing
	}
	w := wamp.StartDict(e.Options.Format, make([]byte, 0, len(e.Options.Raw)+32))
	for key, value := range e.Options.All() {
		w.Value(key, value)
	}
	w.Uint(ownerOption, xxhash.Sum64String(name)>>(64-ownerBits))
	e.Options = w.Dict()
}

// owner has the retained events of one client.
type owner struct {
	// weight is the sum of owners.weightOf.
	weight int
	// events has elements of retained.order, in their order. It is never empty.
	events list.List
	// testaments has those of events that are testaments.
	testaments list.List
}

func (o *owner) oldest() *list.Element { return firstOf(&o.events) }

// firstOf returns the first of a list of elements of retained.order.
func firstOf(elements *list.List) *list.Element { return elements.Front().Value.(*list.Element) }

// insertInOrder adds an element of retained.order to a list of such elements, and returns its place there.
func insertInOrder(elements *list.List, at *list.Element) *list.Element {
	for before := elements.Back(); before != nil; before = before.Prev() {
		if compareEvents(eventAt(before.Value.(*list.Element)), eventAt(at)) <= 0 {
			return elements.InsertAfter(at, before)
		}
	}
	return elements.PushFront(at)
}

func eventAt(at *list.Element) *cluster.Event { return at.Value.(*cluster.Event) }

// owners is an index of the retained events that have an owner, and of the testaments. retained.mu guards it.
type owners struct {
	// share is the number of bytes that weigh as much as one event.
	share  int
	byHash map[uint64]*owner
	// byWeight has the heaviest owner first, and among equal ones that of the oldest event.
	byWeight *btree.BTreeG[*owner]
	// places has the element of owner.events for an element of retained.order.
	places map[*list.Element]*list.Element
	// unowned is the weight of all other events.
	unowned int

	// testaments has the elements of retained.order that are testaments, in their order. They are the keys of testamentPlaces.
	testaments      list.List
	testamentPlaces map[*list.Element]testamentPlace
	// modest is the weight up to which no owner stores far more than another.
	modest int
}

func (all *owners) init(l Limits) {
	all.share = max(l.RetainedBytes/l.Retained, 1)
	all.modest = l.Retained / modestShares
	all.testamentPlaces = map[*list.Element]testamentPlace{}
	all.byHash = map[uint64]*owner{}
	all.places = map[*list.Element]*list.Element{}
}

func isHeavier(a, b *owner) bool {
	return cmp.Or(cmp.Compare(b.weight, a.weight), compareEvents(eventAt(a.oldest()), eventAt(b.oldest()))) < 0
}

// weightOf returns how much of the realm's limits an event takes. Small events weigh the same.
func (all *owners) weightOf(e *cluster.Event) int { return 1 + eventSize(e)/all.share }

func (all *owners) add(at *list.Element) {
	e := eventAt(at)
	hash, owned := e.Options.Uint(ownerOption)
	if !owned {
		all.unowned += all.weightOf(e)
		all.addTestament(at, nil)
		return
	}
	if all.byWeight == nil {
		all.byWeight = btree.NewG(ownersDegree, isHeavier)
	}
	o := all.byHash[hash]
	if o == nil {
		o = &owner{}
		all.byHash[hash] = o
	} else {
		all.byWeight.Delete(o)
	}
	all.places[at] = insertInOrder(&o.events, at)
	all.addTestament(at, o)
	o.weight += all.weightOf(e)
	all.byWeight.ReplaceOrInsert(o)
}

func (all *owners) remove(at *list.Element) {
	all.removeTestament(at)
	e := eventAt(at)
	hash, owned := e.Options.Uint(ownerOption)
	if !owned {
		all.unowned -= all.weightOf(e)
		return
	}
	o := all.byHash[hash]
	all.byWeight.Delete(o)
	o.events.Remove(all.places[at])
	delete(all.places, at)
	o.weight -= all.weightOf(e)
	if o.events.Len() == 0 {
		delete(all.byHash, hash)
		return
	}
	all.byWeight.ReplaceOrInsert(o)
}

// dispensable returns the element of retained.order to drop. An oldest event without an owner stays only
// if one owner stores more than all publishers of such events together.
func (all *owners) dispensable(order *list.List) *list.Element {
	if 2*all.testaments.Len() > order.Len() {
		return all.dispensableAmongTestaments()
	}
	oldest := order.Front()
	if len(all.byHash) == 0 {
		return oldest
	}
	heaviest, _ := all.byWeight.Min()
	if all.places[oldest] == nil && heaviest.weight <= all.unowned {
		return oldest
	}
	return heaviest.oldest()
}
