package ui

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cenkalti/backoff/v7"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

const (
	// initialBackoff is the first pause before a broken state stream is reopened. The pause doubles up to 20 times this
	// value.
	initialBackoff = 100 * time.Millisecond
	// requestTimeout is the timeout of a request to a router, except for streams.
	requestTimeout = 5 * time.Second
)

// errReopenAsFullStream ends a state stream that is to be opened again with procedures and services.
var errReopenAsFullStream = errors.New("the stream is replaced by a full one")

// peer holds the streams and the last reported state of one router. hub.mu guards it.
type peer struct {
	Router
	hub    *hub
	cancel context.CancelFunc
	// endStream ends the current state stream.
	endStream context.CancelCauseFunc
	// reopeningAsFull is true while the router's state stream is being reopened to include procedures and services, until the new
	// stream has delivered them.
	reopeningAsFull bool

	connected     bool
	streamError   string // why the router is not connected
	lostAt        time.Time
	hasFullStream bool // true if the state stream includes procedures and services
	report        view.Report
	// totals holds the router's counts of procedures and registrations. It is nil until the router has reported them.
	totals           *view.Totals
	failedCalls      *view.EndedCalls // the router's failed and slow calls; nil until first fetched
	links            []v1alpha1.RouterLinkState
	reportedProblems *view.Problems // the router's list of problems; nil until first fetched
	problemPoll      problemPoll
	problemsWake     chan struct{} // triggers a poll of the problems
	activity         activity
	// load maps a procedure to its numbers of running and waiting calls. Idle procedures are left out, unless they are
	// listed in a WampService's spec.procedures.
	load         map[view.ProcedureKey]load
	statsSamples map[view.ProcedureKey]sampleWindow
	statsWake    chan struct{} // triggers a poll of the call statistics
	pollWake     chan struct{} // triggers a poll of the router's counters and status
}

// canBePrimary reports whether this router can supply the procedures and services that the pages show.
func (p *peer) canBePrimary() bool {
	return p.connected && p.hasFullStream && (p.report.Router.Ready || p.report.Router.Draining)
}

// isInMinority reports whether this router sends procedures and services, but is in a minority. Its lists are incomplete, so it
// supplies the pages only if no router serves.
func (p *peer) isInMinority() bool { return p.connected && p.hasFullStream && p.report.Router.Minority }

// streamIncludes reports whether the router's state stream currently lists the procedure key.
func (p *peer) streamIncludes(key view.ProcedureKey) bool {
	_, listed := p.report.Procedures[key]
	return listed
}

// follow reads the router's state stream, and reopens it with backoff until ctx is done.
func (p *peer) follow(ctx context.Context) {
	pauses := backoff.ExponentialBackOff{InitialInterval: initialBackoff, Multiplier: 2, MaxInterval: 20 * initialBackoff}
	for {
		err := p.streamState(ctx)
		if ctx.Err() != nil {
			return
		}
		if errors.Is(err, errReopenAsFullStream) {
			continue
		}
		p.hub.mu.Lock()
		if p.connected {
			pauses.Reset()
		}
		p.hub.markDisconnected(p, err.Error())
		p.hub.mu.Unlock()
		select {
		case <-ctx.Done():
			return
		case <-time.After(pauses.NextBackOff()):
		}
	}
}

// streamState opens the router's state stream and applies its lines until the stream ends. It always returns an error.
func (p *peer) streamState(ctx context.Context) error {
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	p.hub.mu.Lock()
	p.endStream = end
	p.hasFullStream = !p.reopeningAsFull && p.hub.needsFullStream(p)
	path := "/v1/state?watch=true&" + view.Selection{}.Query().Encode()
	if !p.hasFullStream && !p.reopeningAsFull {
		path += "&procedures=none"
	}
	busy, listed := p.hasFullStream && p.hub.loading(p), p.hub.firstListLoaded
	p.hub.mu.Unlock()
	if busy {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-listed:
		case <-time.After(firstListTimeout):
		}
	}
	return view.FollowStream(ctx, p.Get, path, func(line *view.State) { p.applyLine(ctx, line) })
}

// applyLine merges a line of the router's state stream into p.report, and passes the changes on to the pages.
func (p *peer) applyLine(ctx context.Context, line *view.State) {
	h := p.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	if ctx.Err() != nil || !p.connected && (!line.Complete || line.Router == nil) {
		return
	}
	if !p.connected {
		p.connected, p.streamError = true, ""
		wake(p.statsWake)
		wake(p.pollWake)
		p.problemPoll = problemPoll{}
		wake(p.problemsWake)
		if h.listLoaded && p.report.Router != nil {
			h.journal.add(Event{Kind: "back", Replica: p.Name})
		}
	}
	if p.reopeningAsFull && line.Complete {
		p.reopeningAsFull = false
		p.hasFullStream = true
	}
	for i := range line.Procedures {
		key := view.KeyOf(&line.Procedures[i])
		h.journal.recordDepartures(key, p.Name, p.report.Procedures[key].Callees, line.Procedures[i].Callees)
	}
	members := p.members()
	p.report.Name = p.Name
	changes, _ := p.report.Fold(&line.RouterState)
	if line.Router != nil {
		p.totals = line.Totals
		h.notifyPages(func(page *page) { page.clusterChanged = true })
		wake(h.queryWake)
	}
	if len(changes.Services) > 0 || line.Complete || !slices.Equal(members, p.members()) {
		h.servicesChanged()
	}
	if p.hasFullStream && h.primary == p && !line.Complete && p.canBePrimary() && (line.Router == nil || !h.isolated(p)) {
		for i := range line.Procedures {
			key := view.KeyOf(&line.Procedures[i])
			h.apply(key, p.report.Procedures[key])
		}
		return
	}
	if h.primary == p {
		// The router's whole procedure list may have changed, so make choosePrimary load a list again.
		h.primary = nil
	}
	h.choosePrimary()
}

// markDisconnected records that p's state stream has ended for the given reason, and notifies the pages.
func (h *hub) markDisconnected(p *peer, why string) {
	p.hasFullStream = false // also if the stream never opened, so that another router can send the procedures
	if p.connected {
		p.connected = false
		p.lostAt = time.Now()
		p.activity, p.statsSamples = activity{}, nil
		p.reportedProblems = nil
		p.failedCalls = nil
		h.mergeProblems()
		if h.listLoaded {
			h.journal.add(Event{Kind: "lost", Replica: p.Name})
		}
		h.choosePrimary()
	}
	p.reopeningAsFull = false
	p.streamError = why
	h.notifyPages(func(page *page) { page.clusterChanged, page.activityChanged, page.statsChanged = true, true, true })
}

// fetch sends one GET request for path to the router's admin port, and decodes the JSON response.
func fetch[T any](ctx context.Context, p *peer, path string) (*T, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	out := new(T)
	err := view.AdminClient(p.Get).Read(ctx, path, out)
	if err != nil {
		return nil, err
	}
	return out, nil
}

// members returns the names of the routers that p lists as members of the cluster.
func (p *peer) members() []string {
	if p.report.Router == nil {
		return nil
	}
	return p.report.Router.Members
}

// listsMember reports whether p lists the router named replica as a member of the cluster.
func (p *peer) listsMember(replica string) bool { return slices.Contains(p.members(), replica) }
