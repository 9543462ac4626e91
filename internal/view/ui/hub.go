package ui

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/internal/view/incidents"
)

const (
	// discoveryInterval is the time between two calls of Source.Look, which lists the routers.
	discoveryInterval = 2 * time.Second
	// idleStreamTimeout is how long the routers' streams stay open after the last page was closed, so that a reopened page can show the
	// events of the meantime.
	idleStreamTimeout = 5 * time.Minute
	// fullStreams is the number of routers whose state stream includes procedures and services. One is enough; the others
	// are spares in case its stream breaks.
	fullStreams = 3
	// firstListTimeout is how long the hub waits for the procedure list from the first router before it asks other routers
	// too. Several routers stream that list for redundancy, but a new page loads faster if only one does at first.
	firstListTimeout = time.Second
)

// hub collects the cluster's state from the routers, and distributes it to all open browser pages.
type hub struct {
	source Source
	// queryWake wakes the goroutine that fetches the undeclared procedures that open pages show.
	queryWake chan struct{}

	mu sync.Mutex
	// stopWatching stops the goroutines that read from the routers. It is nil while they are not running.
	stopWatching context.CancelFunc
	idleTimer    *time.Timer // stops reading from the routers once no page has been open for idleStreamTimeout
	closed       bool
	wg           sync.WaitGroup

	cluster     *Cluster
	sourceError string // error of the last Source.Look, or ""
	peers       map[string]*peer
	primary     *peer // the router whose procedures and services the pages show
	// registered holds the procedures that have callees, and declared the procedures that have a WampProcedure.
	registered map[view.ProcedureKey]v1alpha1.RouterProcedureState
	declared   map[view.ProcedureKey]Declaration
	// listLoaded is true once a router's full procedure list has been loaded. Later changes are recorded in the page's event
	// log.
	listLoaded        bool
	firstListLoaded   chan struct{}  // closed when the first procedure list has been loaded
	callees           map[string]int // maps a router's name to its number of callees
	rotations         map[uint64]*rotation
	reportedProblems  view.Problems // the problems of procedures and services, from all routers
	mergedAt          time.Time     // when reportedProblems was last merged
	assessment        assessment
	procedureProblems map[view.ProcedureKey]problemSummary
	serviceProblems   map[string]problemSummary // maps a WampService.ID to the service's worst problem
	config            routerConfig
	// serviceStates caches the result of liveServices: it maps a WampService.ID to the merged state of a service with instances. A
	// change of any service resets it to nil.
	serviceStates map[string]v1alpha1.RouterServiceState
	// queryResults maps each page's query for undeclared procedures to the router's last answer. queriedProcedures holds the
	// procedures of all these answers.
	queryResults      map[procedureQuery]*queryResult
	queriedProcedures map[view.ProcedureKey]v1alpha1.RouterProcedureState
	histories         map[string]*incidents.History // maps a member (one router process) to its incident history
	mergedHistory     *historyView                  // caches the merged histories; nil after any has changed
	journal           journal
	pages             map[string]*page
}

func newHub(source Source) *hub {
	h := &hub{source: source, pages: map[string]*page{}, declared: map[view.ProcedureKey]Declaration{}, histories: map[string]*incidents.History{}}
	h.queryWake = make(chan struct{}, 1)
	h.journal = journal{calleeLeftAt: map[formerCallee]time.Time{}, lessees: map[view.ProcedureKey]*v1alpha1.RouterCalleeState{}}
	h.journal.onEvent = func(e *Event) { h.notifyPages(func(p *page) { p.queueEvent(e) }) }
	h.reset()
	return h
}

// reset discards the routers and the current state that they have reported. The event log and the incident histories are
// kept.
func (h *hub) reset() {
	h.primary, h.listLoaded, h.firstListLoaded = nil, false, make(chan struct{})
	h.peers, h.callees, h.rotations = map[string]*peer{}, map[string]int{}, map[uint64]*rotation{}
	h.registered = map[view.ProcedureKey]v1alpha1.RouterProcedureState{}
	h.reportedProblems = view.Problems{}
	h.procedureProblems = nil
	h.serviceProblems = nil
	h.config = routerConfig{}
	h.serviceStates = nil
	h.queryResults = nil
	h.queriedProcedures = nil
}

// addPage adds a browser page, and starts reading from the routers if necessary. It returns false if the hub is closed.
func (h *hub) addPage(p *page) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return false
	}
	h.pages[p.id] = p
	if h.idleTimer != nil {
		h.idleTimer.Stop()
		h.idleTimer = nil
	}
	if h.stopWatching == nil {
		ctx, cancel := context.WithCancel(context.Background())
		h.stopWatching = cancel
		h.wg.Go(func() { h.discoverRouters(ctx) })
		h.wg.Go(func() { h.pollQueries(ctx) })
	}
	return true
}

func (h *hub) removePage(p *page) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.pages, p.id)
	if len(h.pages) == 0 && !h.closed {
		h.idleTimer = time.AfterFunc(idleStreamTimeout, h.pause)
	}
}

// pause stops reading from the routers, unless a page is open. The cluster's state is loaded again when the next page is
// opened.
func (h *hub) pause() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.pages) == 0 || h.closed {
		h.stop()
	}
}

func (h *hub) stop() {
	if h.stopWatching == nil {
		return
	}
	h.stopWatching()
	h.stopWatching = nil
	h.reset()
}

// close ends the streams of all pages and routers, and waits for the hub's goroutines.
func (h *hub) close() {
	h.mu.Lock()
	if !h.closed {
		h.closed = true
		if h.idleTimer != nil {
			h.idleTimer.Stop()
		}
		h.stop()
		for _, p := range h.pages {
			p.end()
		}
	}
	h.mu.Unlock()
	h.wg.Wait()
}

// discoverRouters calls Source.Look periodically and updates the hub's set of routers, until ctx is done.
func (h *hub) discoverRouters(ctx context.Context) {
	ticker := time.NewTicker(discoveryInterval)
	defer ticker.Stop()
	for {
		limited, cancel := context.WithTimeout(ctx, 5*discoveryInterval)
		cluster, err := h.source.Look(limited)
		cancel()
		h.mu.Lock()
		// Check under the mutex, so that nothing is written after the hub was stopped and reset.
		if ctx.Err() != nil {
			h.mu.Unlock()
			return
		}
		h.sourceError = ""
		if err != nil {
			h.sourceError = err.Error()
		} else {
			h.syncRouters(ctx, cluster)
		}
		h.addFullStream()
		h.choosePrimary() // the wait for a connecting router may be over
		h.journal.prune()
		h.notifyPages(func(p *page) { p.clusterChanged = true })
		h.mu.Unlock()
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

// syncRouters starts reading from the routers that are new in cluster, and drops the routers that were removed or replaced.
func (h *hub) syncRouters(ctx context.Context, cluster *Cluster) {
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
			h.markDisconnected(p, "the router was replaced or removed")
			delete(h.peers, name)
		}
	}
	for _, r := range cluster.Routers {
		if p := h.peers[r.Name]; p != nil {
			p.State, p.Place = r.State, r.Place
			continue
		}
		p := &peer{Router: r, hub: h, pollWake: make(chan struct{}, 1), statsWake: make(chan struct{}, 1)}
		p.problemsWake = make(chan struct{}, 1)
		p.problemPoll.askedAt = time.Now() // the first request is for the state stream
		h.peers[r.Name] = p
		if r.Get != nil {
			var following context.Context
			following, p.cancel = context.WithCancel(ctx)
			h.wg.Go(func() { p.follow(following) })
			h.wg.Go(func() { p.poll(following) })
			h.wg.Go(func() { p.pollProblems(following) })
			h.wg.Go(func() { p.followLoad(following) })
			h.wg.Go(func() { p.pollStats(following) })
		}
	}
	if cluster.Known {
		h.setDeclarations(cluster.Declared)
	}
}

// setDeclarations replaces the declared procedures, and notifies the pages of each procedure whose declaration has changed.
func (h *hub) setDeclarations(all []Declaration) {
	next := make(map[view.ProcedureKey]Declaration, len(all))
	for _, d := range all {
		if next[d.ProcedureKey] = d; h.declared[d.ProcedureKey] != d {
			h.procedureChanged(d.ProcedureKey)
		}
	}
	for key := range h.declared {
		if _, still := next[key]; !still {
			h.procedureChanged(key)
		}
	}
	h.declared = next
}

// notifyPages calls mark on every open page to flag the changed data, and wakes the goroutine that sends the page's updates.
func (h *hub) notifyPages(mark func(*page)) {
	for _, p := range h.pages {
		mark(p)
		p.wake()
	}
}

func (h *hub) procedureChanged(key view.ProcedureKey) {
	_, declared := h.declared[key]
	h.notifyPages(func(p *page) {
		p.procedures[key] = struct{}{}
		p.clusterChanged = p.clusterChanged || declared // for the headline
	})
}

// sortedRouters returns the routers in natural order of their names: demo-2 before demo-10.
func (h *hub) sortedRouters() []*peer {
	all := make([]*peer, 0, len(h.peers))
	for _, p := range h.peers {
		all = append(all, p)
	}
	slices.SortFunc(all, func(a, b *peer) int {
		return cmp.Or(len(a.Name)-len(b.Name), strings.Compare(a.Name, b.Name))
	})
	return all
}

// needsFullStream reports whether p's state stream should include procedures and services. It should if fewer than fullStreams
// other routers send them.
func (h *hub) needsFullStream(p *peer) bool {
	n := 0
	for _, other := range h.peers {
		if other != p && other.hasFullStream {
			n++
		}
	}
	return n < fullStreams
}

// addFullStream reopens the state stream of one more router so that it includes procedures and services. It does so only if none
// of the routers that send them is usable as the source for the pages.
func (h *hub) addFullStream() {
	peers := h.sortedRouters()
	if slices.ContainsFunc(peers, func(p *peer) bool { return p.reopeningAsFull || p.canBePrimary() && !h.isolated(p) }) {
		return
	}
	at := slices.IndexFunc(peers, func(p *peer) bool { return p.connected && p.report.Router.Ready && !h.isolated(p) })
	if at < 0 && !slices.ContainsFunc(peers, (*peer).isInMinority) {
		at = slices.IndexFunc(peers, func(p *peer) bool { return p.connected && p.report.Router.Minority })
	}
	if at >= 0 {
		peers[at].reopeningAsFull = true
		peers[at].endStream(errReopenAsFullStream)
	}
}

// loading reports whether the hub is still waiting for its first procedure list, and has requested it from a router other
// than p.
func (h *hub) loading(p *peer) bool {
	for _, other := range h.peers {
		if other != p && other.hasFullStream {
			return !h.listLoaded
		}
	}
	return false
}

// noRouterAccess reports whether the Source provides access to no router's admin port. Pages then show only the declared
// procedures.
func (h *hub) noRouterAccess() bool {
	return h.cluster != nil && !slices.ContainsFunc(h.cluster.Routers, func(r Router) bool { return r.Get != nil })
}

// choosePrimary selects h.primary, the router whose procedures and services the pages show. It keeps the current router
// while that is usable, and otherwise picks another with a full state stream. A router that is isolated from the others is
// the next choice, and one in a minority the last. If there is no candidate, the pages keep their data.
func (h *hub) choosePrimary() {
	fit := func(p *peer) bool { return p.canBePrimary() && !h.isolated(p) }
	if h.primary != nil && fit(h.primary) {
		return
	}
	peers := h.sortedRouters()
	if !slices.ContainsFunc(peers, fit) {
		fit = (*peer).canBePrimary
	}
	if !slices.ContainsFunc(peers, fit) && !slices.ContainsFunc(peers, (*peer).isConnecting) {
		fit = (*peer).isInMinority
	}
	if h.primary != nil && fit(h.primary) {
		return
	}
	for _, p := range peers {
		if !fit(p) {
			continue
		}
		h.primary = p
		h.servicesChanged()
		wake(p.pollWake) // so that the declared services are fetched from the newly chosen router at once
		for key := range h.registered {
			_, windowed := h.queriedProcedures[key]
			if !p.streamIncludes(key) && (!windowed || p.totals == nil) {
				h.apply(key, v1alpha1.RouterProcedureState{})
			}
		}
		for key, state := range p.report.Procedures {
			h.apply(key, state)
		}
		wake(h.queryWake)
		if !h.listLoaded {
			h.listLoaded = true
			close(h.firstListLoaded)
		}
		return
	}
}

// isolated reports whether a majority of the connected, ready routers do not list p as a member of the cluster.
func (h *hub) isolated(p *peer) bool {
	lead := 0
	for _, other := range h.peers {
		switch {
		case !other.connected || !other.report.Router.Ready:
		case other.listsMember(p.Name):
			lead++
		default:
			lead--
		}
	}
	return lead < 0
}

// isOutdated reports whether a procedure's new state (next) would bring back a callee that has already left its own router.
// That can happen after the pages' data source switches to a router that lags behind the previous one.
func (h *hub) isOutdated(key view.ProcedureKey, last, next v1alpha1.RouterProcedureState) bool {
	return slices.ContainsFunc(next.Callees, func(c v1alpha1.RouterCalleeState) bool {
		_, ended := h.journal.calleeLeftAt[formerCallee{key, c.Stamp}]
		return ended && !containsCallee(last.Callees, c)
	})
}

// apply stores the state of a procedure, as reported by the router that is the pages' data source. After the initial load,
// it also records the changes in the event log.
func (h *hub) apply(key view.ProcedureKey, next v1alpha1.RouterProcedureState) {
	h.updateProcedure(key, next, h.listLoaded)
}

// updateProcedure stores the state of a procedure and notifies the pages, unless next is unchanged or outdated. If record is
// true, it adds the differences from the previous state to the journal as events.
func (h *hub) updateProcedure(key view.ProcedureKey, next v1alpha1.RouterProcedureState, record bool) {
	last := h.registered[key]
	leaseWaitChanged := procedureAwaitsLease(&last) != procedureAwaitsLease(&next)
	same := last.Invoke == next.Invoke && last.Active == next.Active && last.Service == next.Service && slices.Equal(last.Callees, next.Callees)
	if same && !leaseWaitChanged || h.isOutdated(key, last, next) {
		return
	}
	if leaseWaitChanged {
		h.notifyPages(func(p *page) { p.clusterChanged = true }) // for the notices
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
	h.procedureChanged(key)
	if record {
		h.record(key, last, next)
	}
}
