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
}

func (o *owner) oldest() *list.Element { return o.events.Front().Value.(*list.Element) }

func eventAt(at *list.Element) *cluster.Event { return at.Value.(*cluster.Event) }

// owners is an index of the retained events that have an owner. retained.mu guards it.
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
}

func (all *owners) init(l Limits) {
	all.share = max(l.RetainedBytes/l.Retained, 1)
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
	before := o.events.Back()
	for before != nil && compareEvents(eventAt(before.Value.(*list.Element)), e) > 0 {
		before = before.Prev()
	}
	if before == nil {
		all.places[at] = o.events.PushFront(at)
	} else {
		all.places[at] = o.events.InsertAfter(at, before)
	}
	o.weight += all.weightOf(e)
	all.byWeight.ReplaceOrInsert(o)
}

func (all *owners) remove(at *list.Element) {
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

// dispensable returns the event to drop, given the oldest one of the realm. An oldest event without an owner stays only
// if one owner stores more than all publishers of such events together.
func (all *owners) dispensable(oldest *list.Element) *list.Element {
	if len(all.byHash) == 0 {
		return oldest
	}
	heaviest, _ := all.byWeight.Min()
	if all.places[oldest] == nil && heaviest.weight <= all.unowned {
		return oldest
	}
	return heaviest.oldest()
}
