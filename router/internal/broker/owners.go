package broker

import (
	"cmp"
	"container/list"

	"github.com/cespare/xxhash/v2"
	"github.com/google/btree"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A retained event has an owner if its publisher may use the topic only because of a permission with {authid} or an
// attribute. The owner is that client or tenant. Such permissions isolate owners from each other, so one owner must not
// displace the events of the others. When a realm has too many retained events, the owner that stores most therefore loses
// its oldest event.

const (
	// ownerOption is the option key in which routers forward a hash of the client or tenant that owns a retained event.
	ownerOption = "owner"
	// ownerHashBits is the size of the hash in ownerOption. All serializations, including JSON, represent 53-bit integers
	// exactly.
	ownerHashBits = 53
	// btreeDegree is the degree of the B-tree that sorts clients and tenants by how much they retain.
	btreeDegree = 16
)

// markOwner tags the retained event e with the client or tenant that it is accounted to, if the client may publish to its
// topic only through a permission with {authid} or an attribute.
func (c *Client) markOwner(e *events.Event) {
	s := c.session
	rules := s.Access.Load()
	own := s.RoleIn(rules)
	shared := rules.Role(s.Identity.Role.Name)
	if own == shared || shared.Allows(auth.Publish, e.Topic) || !own.Allows(auth.Publish, e.Topic) {
		return
	}
	name := s.Identity.AuthID
	if shared.ForClient("", s.Identity.Attributes).Allows(auth.Publish, e.Topic) {
		// The leading dot keeps tenant names apart from authids, because an authid with a dot never matches {authid} in a
		// permission.
		name = "." + s.Identity.Attributes.Get(shared.UnfilledAttribute())
	}
	w := wamp.StartDict(e.Options.Format, make([]byte, 0, len(e.Options.Raw)+32))
	for key, value := range e.Options.All() {
		w.Value(key, value)
	}
	w.Uint(ownerOption, xxhash.Sum64String(name)>>(64-ownerHashBits))
	e.Options = w.Dict()
}

// tenantEvents tracks the retained events of one client or tenant.
type tenantEvents struct {
	// weight measures how much of the realm's limits on retained events this client or tenant uses, by number and size.
	weight int
	// events lists the retained events of this client or tenant as elements of retained.order, the oldest first. It is never
	// empty.
	events list.List
	// testaments lists the subset of events that are testaments.
	testaments list.List
}

func (e *tenantEvents) oldest() *list.Element { return firstOf(&e.events) }

// firstOf returns the first value of a secondary list of retained events. Each value points to the event's element in the
// realm's main list, retained.order.
func firstOf(elements *list.List) *list.Element { return elements.Front().Value.(*list.Element) }

// insertInOrder adds a retained event to a secondary list that is sorted by time, and returns the new list element. The
// event is given, and stored, as its element in the realm's main list, retained.order.
func insertInOrder(elements *list.List, at *list.Element) *list.Element {
	for before := elements.Back(); before != nil; before = before.Prev() {
		if compareEvents(eventAt(before.Value.(*list.Element)), eventAt(at)) <= 0 {
			return elements.InsertAfter(at, before)
		}
	}
	return elements.PushFront(at)
}

func eventAt(at *list.Element) *events.Event { return at.Value.(*events.Event) }

// retainedByTenant indexes the retained events by the client or tenant that owns them, and tracks which are testaments. It decides
// which event to drop when the realm is full. retained.mu guards it.
type retainedByTenant struct {
	// bytesPerWeight is the number of bytes that count as much as one more retained event when tenants' usage is compared:
	// the realm's byte limit divided by its event limit.
	bytesPerWeight int
	byHash         map[uint64]*tenantEvents
	// byWeight sorts the clients and tenants by how much they retain, the largest first. In a tie, the one with the oldest
	// event comes first.
	byWeight *btree.BTreeG[*tenantEvents]
	// elements maps a retained event's element in the realm's list to its element in the list of its client or tenant.
	elements map[*list.Element]*list.Element
	// unownedWeight is how much of the realm's limits is used by retained events that are accounted to no client or tenant.
	unownedWeight int

	// testaments lists the elements of retained.order that are testaments, the oldest first. They are the keys of
	// testamentEntries.
	testaments       list.List
	testamentEntries map[*list.Element]testamentEntry
	// evictionExemptWeight is a threshold for tenantEvents.weight, the amount that one client or tenant retains. It applies
	// when the realm must drop a retained event and most of them are testaments: if no client or tenant exceeds it, the
	// oldest testament is dropped.
	evictionExemptWeight int
}

func (all *retainedByTenant) init(l Limits) {
	all.bytesPerWeight = max(l.RetainedBytes/l.Retained, 1)
	all.evictionExemptWeight = l.Retained / evictionExemptDivisor
	all.testamentEntries = map[*list.Element]testamentEntry{}
	all.byHash = map[uint64]*tenantEvents{}
	all.elements = map[*list.Element]*list.Element{}
}

func isHeavier(a, b *tenantEvents) bool {
	return cmp.Or(cmp.Compare(b.weight, a.weight), compareEvents(eventAt(a.oldest()), eventAt(b.oldest()))) < 0
}

// weightOf returns how much of the realm's limits on retained events e uses: 1, plus 1 for every bytesPerWeight bytes.
func (all *retainedByTenant) weightOf(e *events.Event) int {
	return 1 + eventSize(e)/all.bytesPerWeight
}

func (all *retainedByTenant) add(at *list.Element) {
	e := eventAt(at)
	hash, owned := e.Options.Uint(ownerOption)
	if !owned {
		all.unownedWeight += all.weightOf(e)
		all.addTestament(at, nil)
		return
	}
	if all.byWeight == nil {
		all.byWeight = btree.NewG(btreeDegree, isHeavier)
	}
	o := all.byHash[hash]
	if o == nil {
		o = &tenantEvents{}
		all.byHash[hash] = o
	} else {
		all.byWeight.Delete(o)
	}
	all.elements[at] = insertInOrder(&o.events, at)
	all.addTestament(at, o)
	o.weight += all.weightOf(e)
	all.byWeight.ReplaceOrInsert(o)
}

func (all *retainedByTenant) remove(at *list.Element) {
	all.removeTestament(at)
	e := eventAt(at)
	hash, owned := e.Options.Uint(ownerOption)
	if !owned {
		all.unownedWeight -= all.weightOf(e)
		return
	}
	o := all.byHash[hash]
	all.byWeight.Delete(o)
	o.events.Remove(all.elements[at])
	delete(all.elements, at)
	o.weight -= all.weightOf(e)
	if o.events.Len() == 0 {
		delete(all.byHash, hash)
		return
	}
	all.byWeight.ReplaceOrInsert(o)
}

// nextToDrop returns the retained event to drop when the realm is full. That is normally the oldest event of the client or
// tenant that stores most. The realm's oldest event is dropped instead if it belongs to no client or tenant, and such
// unowned events together use at least as much as that largest owner.
func (all *retainedByTenant) nextToDrop(order *list.List) *list.Element {
	if 2*all.testaments.Len() > order.Len() {
		return all.nextToDropAmongTestaments()
	}
	oldest := order.Front()
	if len(all.byHash) == 0 {
		return oldest
	}
	heaviest, _ := all.byWeight.Min()
	if all.elements[oldest] == nil && heaviest.weight <= all.unownedWeight {
		return oldest
	}
	return heaviest.oldest()
}
