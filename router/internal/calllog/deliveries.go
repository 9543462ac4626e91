package calllog

import (
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
)

const (
	// A callee's router groups its failed and late calls by realm, procedure, error and caller's router. maxDeliveryGroups
	// is the most groups that are kept, and deliveriesPerGroup the most calls in each. The latter exceeds
	// view.CallsPerGroup, because one pattern registration serves calls that the caller's router puts in several groups.
	maxDeliveryGroups  = 256
	deliveriesPerGroup = 8
	// evictionSample is how many groups of recorded calls are sampled to choose the oldest for eviction.
	evictionSample = 8
)

// Ref identifies a call at its callee's router. If the caller is at the same router, Session is the caller's session and
// Number its request ID. Otherwise Router names the caller's router, and Number is that router's number for the call.
type Ref struct {
	Router          string
	Session, Number uint64
}

// String returns the call's identifier in the form that the administration port uses.
func (r Ref) String() string {
	if r.Router != "" {
		return fmt.Sprintf("%s/%d", r.Router, r.Number)
	}
	return fmt.Sprintf("%d.%d", r.Session, r.Number)
}

// Delivery records a call that reached a callee of this router, and then failed or was answered late.
type Delivery struct {
	Ref              Ref
	Realm, Procedure string
	// Error is the URI of the callee's error or of the reason for an interrupt. It is empty for a late result.
	Error    string
	Instance string
	Ran      time.Duration
	// At is when the call ended. AddDelivery sets it.
	At time.Time
}

type deliveryGroupKey struct{ realm, procedure, errorURI, callerRouter string }

type deliveryGroup struct {
	kind deliveryGroupKey
	// latest is a ring buffer, and count the number of deliveries that were added to it.
	latest [deliveriesPerGroup]Delivery
	count  int
	last   time.Time
	// taken is the value of count at the last call of TakeDeliveries.
	taken int
}

type deliveries struct {
	mu     sync.Mutex
	groups map[deliveryGroupKey]*deliveryGroup
}

// AddDelivery records a call that has failed, or was answered late, at a callee of this router. l may be nil.
func (l *Log) AddDelivery(d Delivery) {
	if l == nil {
		return
	}
	d.At = time.Now()
	all := &l.deliveries
	all.mu.Lock()
	defer all.mu.Unlock()
	g := all.groupOf(deliveryGroupKey{d.Realm, truncate(d.Procedure), truncate(d.Error), d.Ref.Router})
	d.Procedure = g.kind.procedure
	d.Error = g.kind.errorURI
	entry := &g.latest[g.count%deliveriesPerGroup]
	d.Instance = truncatedCopy(entry.Instance, d.Instance)
	*entry = d
	g.count++
	g.last = d.At
}

func (all *deliveries) groupOf(kind deliveryGroupKey) *deliveryGroup {
	if g := all.groups[kind]; g != nil {
		return g
	}
	if all.groups == nil {
		all.groups = map[deliveryGroupKey]*deliveryGroup{}
	}
	if len(all.groups) == maxDeliveryGroups {
		delete(all.groups, all.evictionCandidate().kind)
	}
	kind.procedure = strings.Clone(kind.procedure)
	kind.errorURI = strings.Clone(kind.errorURI)
	g := &deliveryGroup{kind: kind}
	all.groups[kind] = g
	return g
}

// evictionCandidate returns the least recently used group among a sample of evictionSample groups.
func (all *deliveries) evictionCandidate() *deliveryGroup {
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

// Deliveries maps the identifier of each recorded call (Ref.String) to its latest Delivery.
func (l *Log) Deliveries() map[string]Delivery {
	l.deliveries.mu.Lock()
	defer l.deliveries.mu.Unlock()
	out := map[string]Delivery{}
	for _, g := range l.deliveries.groups {
		for _, d := range g.latest[:min(g.count, deliveriesPerGroup)] {
			name := d.Ref.String()
			if time.Since(d.At) < groupTTL && !d.At.Before(out[name].At) {
				out[name] = d
			}
		}
	}
	return out
}

// Describe returns the delivery in the form that the administration port uses.
func (d *Delivery) Describe() view.Delivery {
	return view.Delivery{Procedure: d.Procedure, Instance: d.Instance, Ended: d.At, RanSeconds: d.Ran.Seconds()}
}

// TakeDeliveries returns the deliveries that were added since its previous call. It maps the name of the callers' router, or ""
// for this router, to their calls.
func (l *Log) TakeDeliveries() map[string]view.Deliveries {
	l.deliveries.mu.Lock()
	defer l.deliveries.mu.Unlock()
	byRouter := map[string]view.Deliveries{}
	for _, g := range l.deliveries.groups {
		for n := max(g.taken, g.count-deliveriesPerGroup); n < g.count; n++ {
			d := &g.latest[n%deliveriesPerGroup]
			if byRouter[d.Ref.Router] == nil {
				byRouter[d.Ref.Router] = view.Deliveries{}
			}
			byRouter[d.Ref.Router][d.Ref.String()] = d.Describe()
		}
		g.taken = g.count
	}
	return byRouter
}

// NoteCallees adds the callee and the running time to the listed calls that are among the deliveries of calleeRouter.
func (l *Log) NoteCallees(calleeRouter string, delivered view.Deliveries) {
	for cause := range l.sets {
		set := &l.sets[cause]
		set.mu.Lock()
		for _, g := range set.groups {
			for n := range min(g.count, view.CallsPerGroup) {
				l.noteCallee(g.newest(n), calleeRouter, delivered)
			}
		}
		set.mu.Unlock()
	}
}

func (l *Log) noteCallee(s *sample, calleeRouter string, delivered view.Deliveries) {
	if s.calleeRouter != "" {
		return
	}
	for _, id := range l.lookupIDs(s) {
		d, found := delivered[id]
		if !found || d.Ended.Sub(s.at).Abs() > view.SameCallWindow {
			continue
		}
		s.instance = d.Instance
		s.calleeRouter = calleeRouter
		if s.ran == 0 {
			s.ran = min(time.Duration(d.RanSeconds*float64(time.Second)), s.took)
		}
	}
}
