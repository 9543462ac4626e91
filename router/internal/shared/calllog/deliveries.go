package calllog

import (
	"fmt"
	"strings"
	"sync"
	"time"
)

const (
	// maxDeliveryGroups is how many kinds of deliveries are kept, and deliveriesPerGroup how many of each. A pattern
	// registration has the calls of several groups of the caller's router, so it is more than view.CallsPerGroup.
	maxDeliveryGroups  = 256
	deliveriesPerGroup = 8
	// evictionSample is the number of groups among which the oldest one is dropped.
	evictionSample = 8
)

// Ref names a call at its callee. It has Session and the request id at the caller's own router, and Router and the
// cluster's number at another one.
type Ref struct {
	Router          string
	Session, Number uint64
}

// String returns the name of the call on the administration port.
func (r Ref) String() string {
	if r.Router != "" {
		return fmt.Sprintf("%s/%d", r.Router, r.Number)
	}
	return fmt.Sprintf("%d.%d", r.Session, r.Number)
}

// Delivery is a call that a callee of this router had, and that ended with an error or late.
type Delivery struct {
	Ref              Ref
	Realm, Procedure string
	// Error is the URI of the callee's error or of the reason for an interrupt. It is empty for a late result.
	Error    string
	Instance string
	Ran      time.Duration
	// At is set by AddDelivery.
	At time.Time
}

type deliveryKind struct{ realm, procedure, errorURI, callerRouter string }

type deliveryGroup struct {
	kind deliveryKind
	// latest is a ring, and count the number of deliveries that were added to it.
	latest [deliveriesPerGroup]Delivery
	count  int
	last   time.Time
}

type deliveries struct {
	mu     sync.Mutex
	groups map[deliveryKind]*deliveryGroup
}

// AddDelivery records a delivery. l may be nil.
func (l *Log) AddDelivery(d Delivery) {
	if l == nil {
		return
	}
	d.At = time.Now()
	all := &l.deliveries
	all.mu.Lock()
	defer all.mu.Unlock()
	g := all.groupOf(deliveryKind{d.Realm, cut(d.Procedure), cut(d.Error), d.Ref.Router})
	d.Procedure = g.kind.procedure
	d.Error = g.kind.errorURI
	slot := &g.latest[g.count%deliveriesPerGroup]
	d.Instance = keep(slot.Instance, d.Instance)
	*slot = d
	g.count++
	g.last = d.At
}

func (all *deliveries) groupOf(kind deliveryKind) *deliveryGroup {
	if g := all.groups[kind]; g != nil {
		return g
	}
	if all.groups == nil {
		all.groups = map[deliveryKind]*deliveryGroup{}
	}
	if len(all.groups) == maxDeliveryGroups {
		delete(all.groups, all.old().kind)
	}
	kind.procedure = strings.Clone(kind.procedure)
	kind.errorURI = strings.Clone(kind.errorURI)
	g := &deliveryGroup{kind: kind}
	all.groups[kind] = g
	return g
}

// old returns the oldest of a few groups.
func (all *deliveries) old() *deliveryGroup {
	var oldest *deliveryGroup
	seen := 0
	for _, g := range all.groups {
		if oldest == nil || g.last.Before(oldest.last) {
			oldest = g
		}
		seen++
		if seen == evictionSample {
			break
		}
	}
	return oldest
}

// Deliveries returns the last recorded delivery of each call, by the name of the call.
func (l *Log) Deliveries() map[string]Delivery {
	l.deliveries.mu.Lock()
	defer l.deliveries.mu.Unlock()
	out := map[string]Delivery{}
	for _, g := range l.deliveries.groups {
		for _, d := range g.latest[:min(g.count, deliveriesPerGroup)] {
			name := d.Ref.String()
			if time.Since(d.At) < keptFor && !d.At.Before(out[name].At) {
				out[name] = d
			}
		}
	}
	return out
}
