package ui

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/incidents"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

const (
	// lookEvery is the time between two calls of Source.Look.
	lookEvery = 2 * time.Second
	// linger is how long the routers are followed after the last page was closed, so that a page that is
	// opened again has the events of the meantime.
	linger = 5 * time.Minute
	// fullStreams is how many routers report procedures and services. One is enough; the others replace it when it
	// is lost.
	fullStreams = 3
	// firstList is how long the others wait for the first of them: its list is what a new page shows.
	firstList = time.Second
)

// hub has the state of the cluster for all pages.
type hub struct {
	source Source
	// rewindow wakes followWindows.
	rewindow chan struct{}

	mu      sync.Mutex
	running context.CancelFunc // nil while the routers are not followed
	idle    *time.Timer        // runs while no page is open
	closed  bool
	wg      sync.WaitGroup

	cluster *Cluster
	trouble string // why Look failed
	peers   map[string]*peer
	speaker *peer // whose lists the pages show
	// registered are the procedures with callees, declared those with a declaration.
	registered   map[Key]v1alpha1.RouterProcedureState
	declared     map[Key]Declaration
	complete     bool           // a speaker was there once: changes are events from then on
	listed       chan struct{}  // closed with complete
	callees      map[string]int // by replica
	rotations    map[uint64]*rotation
	reported     view.Problems // the problems of procedures and services, from all routers
	notes        map[Key]note
	serviceNotes map[string]note // by WampService.ID
	served       served
	// live has the merged services with instances, by WampService.ID. It is nil after they have changed.
	live map[string]v1alpha1.RouterServiceState
	// windows are those that were read, and windowed their procedures.
	windows   map[window]*windowContent
	windowed  map[Key]v1alpha1.RouterProcedureState
	histories map[string]*incidents.History // by member
	merged    *historyView                  // of histories; nil after they have changed
	journal   journal
	pages     map[string]*page
}

func newHub(source Source) *hub {
	h := &hub{source: source, pages: map[string]*page{}, declared: map[Key]Declaration{}, histories: map[string]*incidents.History{}}
	h.rewindow = make(chan struct{}, 1)
	h.journal = journal{departures: map[formerCallee]time.Time{}}
	h.journal.announce = func(e *Event) { h.each(func(p *page) { p.event(e) }) }
	h.reset()
	return h
}

// reset forgets what the routers reported.
func (h *hub) reset() {
	h.speaker, h.complete, h.listed = nil, false, make(chan struct{})
	h.peers, h.callees, h.rotations = map[string]*peer{}, map[string]int{}, map[uint64]*rotation{}
	h.registered = map[Key]v1alpha1.RouterProcedureState{}
	h.reported = view.Problems{}
	h.notes = nil
	h.serviceNotes = nil
	h.served = served{}
	h.live = nil
	h.windows = nil
	h.windowed = nil
}

// join adds a page and follows the routers from then on.
func (h *hub) join(p *page) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return false
	}
	h.pages[p.id] = p
	if h.idle != nil {
		h.idle.Stop()
		h.idle = nil
	}
	if h.running == nil {
		ctx, cancel := context.WithCancel(context.Background())
		h.running = cancel
		h.wg.Go(func() { h.look(ctx) })
		h.wg.Go(func() { h.followWindows(ctx) })
	}
	return true
}

func (h *hub) leave(p *page) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.pages, p.id)
	if len(h.pages) == 0 && !h.closed {
		h.idle = time.AfterFunc(linger, h.pause)
	}
}

// pause stops following the routers. What pages show is read anew when one is opened.
func (h *hub) pause() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.pages) == 0 || h.closed {
		h.stop()
	}
}

func (h *hub) stop() {
	if h.running == nil {
		return
	}
	h.running()
	h.running = nil
	h.reset()
}

// close ends everything and waits for it.
func (h *hub) close() {
	h.mu.Lock()
	if !h.closed {
		h.closed = true
		if h.idle != nil {
			h.idle.Stop()
		}
		h.stop()
		for _, p := range h.pages {
			p.end()
		}
	}
	h.mu.Unlock()
	h.wg.Wait()
}

// look keeps the set of routers current.
func (h *hub) look(ctx context.Context) {
	again := time.NewTicker(lookEvery)
	defer again.Stop()
	for {
		limited, cancel := context.WithTimeout(ctx, 5*lookEvery)
		cluster, err := h.source.Look(limited)
		cancel()
		h.mu.Lock()
		if ctx.Err() != nil { // checked with the lock: stop has reset the hub
			h.mu.Unlock()
			return
		}
		h.trouble = ""
		if err != nil {
			h.trouble = err.Error()
		} else {
			h.found(ctx, cluster)
		}
		h.promote()
		h.journal.prune()
		h.each(func(p *page) { p.cluster = true })
		h.mu.Unlock()
		select {
		case <-ctx.Done():
			return
		case <-again.C:
		}
	}
}

// found follows the routers that are new, and forgets those that are gone.
func (h *hub) found(ctx context.Context, cluster *Cluster) {
	h.cluster = cluster
	now := map[string]Router{}
	for _, r := range cluster.Routers {
		now[r.Name] = r
	}
	for name, p := range h.peers {
		if r, still := now[name]; !still || r.ID != p.ID || (r.Get == nil) != (p.Get == nil) {
			if p.cancel != nil {
				p.cancel()
			}
			h.lost(p, "the router was replaced or removed")
			delete(h.peers, name)
		}
	}
	for _, r := range cluster.Routers {
		if p := h.peers[r.Name]; p != nil {
			p.State, p.Place = r.State, r.Place
			continue
		}
		p := &peer{Router: r, hub: h, hurry: make(chan struct{}, 1), recount: make(chan struct{}, 1)}
		h.peers[r.Name] = p
		if r.Get != nil {
			var following context.Context
			following, p.cancel = context.WithCancel(ctx)
			h.wg.Go(func() { p.follow(following) })
			h.wg.Go(func() { p.poll(following) })
			h.wg.Go(func() { p.followLoad(following) })
			h.wg.Go(func() { p.followFigures(following) })
		}
	}
	if cluster.Known {
		h.declare(cluster.Declared)
	}
}

// declare takes over the declarations, and notifies pages of those that have changed.
func (h *hub) declare(all []Declaration) {
	next := make(map[Key]Declaration, len(all))
	for _, d := range all {
		if next[d.Key] = d; h.declared[d.Key] != d {
			h.changed(d.Key)
		}
	}
	for key := range h.declared {
		if _, still := next[key]; !still {
			h.changed(key)
		}
	}
	h.declared = next
}

// each marks something as changed on all pages, and wakes them.
func (h *hub) each(mark func(*page)) {
	for _, p := range h.pages {
		mark(p)
		p.wake()
	}
}

func (h *hub) changed(key Key) { h.each(func(p *page) { p.procedures[key] = struct{}{} }) }

// sorted returns the peers by name, demo-2 before demo-10.
func (h *hub) sorted() []*peer {
	all := make([]*peer, 0, len(h.peers))
	for _, p := range h.peers {
		all = append(all, p)
	}
	slices.SortFunc(all, func(a, b *peer) int {
		return cmp.Or(len(a.Name)-len(b.Name), strings.Compare(a.Name, b.Name))
	})
	return all
}

// wantsFull reports whether another router should report all procedures.
func (h *hub) wantsFull(p *peer) bool {
	n := 0
	for _, other := range h.peers {
		if other != p && other.full {
			n++
		}
	}
	return n < fullStreams
}

// promote asks a further router for all procedures if none of those that were asked can be the speaker.
func (h *hub) promote() {
	peers := h.sorted()
	if slices.ContainsFunc(peers, func(p *peer) bool { return p.promoted || p.speaks() && !h.isolated(p) }) {
		return
	}
	for _, p := range peers {
		if p.connected && p.report.Router.Ready && !h.isolated(p) {
			p.promoted = true
			p.endStream(errPromoted)
			return
		}
	}
}

// loading reports whether another router reports the first list of procedures.
func (h *hub) loading(p *peer) bool {
	for _, other := range h.peers {
		if other != p && other.full {
			return !h.complete
		}
	}
	return false
}

// blind reports whether no router can be asked: the pages show what is declared.
func (h *hub) blind() bool {
	return h.cluster != nil && !slices.ContainsFunc(h.cluster.Routers, func(r Router) bool { return r.Get != nil })
}

// choose sets the speaker: the present one while it is heard, else another that reports all procedures. Without
// one the pages keep what they have. A router that the others have lost is the last choice.
func (h *hub) choose() {
	fit := func(p *peer) bool { return p.speaks() && !h.isolated(p) }
	if h.speaker != nil && fit(h.speaker) {
		return
	}
	peers := h.sorted()
	if !slices.ContainsFunc(peers, fit) {
		if fit = (*peer).speaks; h.speaker != nil && fit(h.speaker) {
			return
		}
	}
	for _, p := range peers {
		if !fit(p) {
			continue
		}
		h.speaker = p
		h.servicesChanged()
		wake(p.hurry) // for readServed
		for key := range h.registered {
			_, windowed := h.windowed[key]
			if !p.streams(key) && (!windowed || p.totals == nil) {
				h.apply(key, v1alpha1.RouterProcedureState{})
			}
		}
		for key, state := range p.report.Procedures {
			h.apply(keyOf(key), state)
		}
		wake(h.rewindow)
		if !h.complete {
			h.complete = true
			close(h.listed)
		}
		return
	}
}

// isolated reports whether most routers that serve do not have p among their members.
func (h *hub) isolated(p *peer) bool {
	lead := 0
	for _, other := range h.peers {
		switch {
		case !other.connected || !other.report.Router.Ready:
		case other.sees(p.Name):
			lead++
		default:
			lead--
		}
	}
	return lead < 0
}

// outdated reports whether next brings back a callee whose own router has reported its end. A new speaker
// can be behind the previous one.
func (h *hub) outdated(key Key, last, next v1alpha1.RouterProcedureState) bool {
	return slices.ContainsFunc(next.Callees, func(c v1alpha1.RouterCalleeState) bool {
		_, ended := h.journal.departures[formerCallee{key, c.Stamp}]
		return ended && !listed(last.Callees, c)
	})
}

// apply shows a procedure as the speaker has it.
func (h *hub) apply(key Key, next v1alpha1.RouterProcedureState) { h.show(key, next, h.complete) }

// show shows a procedure. With record, the difference to its last state consists of events.
func (h *hub) show(key Key, next v1alpha1.RouterProcedureState, record bool) {
	last := h.registered[key]
	if last.Invoke == next.Invoke && last.Active == next.Active && last.Service == next.Service && slices.Equal(last.Callees, next.Callees) || h.outdated(key, last, next) {
		return
	}
	for _, c := range last.Callees {
		h.callees[c.Replica]--
	}
	for _, c := range next.Callees {
		h.callees[c.Replica]++
	}
	if len(next.Callees) == 0 {
		delete(h.registered, key)
	} else {
		next.ChangedAgo = 0
		h.registered[key] = next
	}
	h.changed(key)
	if record {
		h.record(key, last, next)
	}
}
