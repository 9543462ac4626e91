package ui

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

const (
	// retry is the first pause before a stream is opened again. It doubles up to 20 times that.
	retry = 100 * time.Millisecond
	// patience is how long a router may take for an answer that is not a stream.
	patience = 5 * time.Second
)

// errPromoted ends a state stream that is to be opened again with procedures and services.
var errPromoted = errors.New("the stream is replaced by a full one")

// peer is a router that the hub follows. The mutex of the hub guards it.
type peer struct {
	Router
	hub    *hub
	cancel context.CancelFunc
	// endStream ends the current state stream.
	endStream context.CancelCauseFunc
	// promoted reports that a full stream replaces the one that the router has had, and has not sent its lists yet.
	promoted bool

	connected bool
	trouble   string // why it is not connected
	lostAt    time.Time
	full      bool // it reports procedures and services
	report    view.Report
	// totals is nil if the stream has the undeclared procedures too, as before 0.6.0.
	totals   *view.Totals
	ended    *view.EndedCalls // nil until the router has answered
	links    []v1alpha1.RouterLinkState
	reported *view.Problems // nil until the router has answered
	activity activity
	load     map[Key]load // without those that have none, except for the entries of services
	figures  map[Key]readingWindow
	recount  chan struct{} // wakes followFigures
	hurry    chan struct{} // wakes poll
}

// speaks reports whether pages can show the lists of this router.
func (p *peer) speaks() bool {
	return p.connected && p.full && (p.report.Router.Ready || p.report.Router.Draining)
}

// streams reports whether the state stream of the router has a procedure.
func (p *peer) streams(key Key) bool {
	_, listed := p.report.Procedures[key.inView()]
	return listed
}

// follow keeps the state stream open.
func (p *peer) follow(ctx context.Context) {
	pause := retry
	for {
		err := p.streamState(ctx)
		if ctx.Err() != nil {
			return
		}
		if errors.Is(err, errPromoted) {
			continue
		}
		p.hub.mu.Lock()
		if p.connected {
			pause = retry
		}
		p.hub.lost(p, err.Error())
		p.hub.mu.Unlock()
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
		pause = min(2*pause, 20*retry)
	}
}

// streamState reads the state stream until it ends, which is always an error.
func (p *peer) streamState(ctx context.Context) error {
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	p.hub.mu.Lock()
	p.endStream = end
	p.full = !p.promoted && p.hub.wantsFull(p)
	path := "/v1/state?watch=true&" + view.Selection{}.Query().Encode()
	if !p.full && !p.promoted {
		path += "&procedures=none"
	}
	busy, listed := p.full && p.hub.loading(p), p.hub.listed
	p.hub.mu.Unlock()
	if busy {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-listed:
		case <-time.After(firstList):
		}
	}
	return view.Follow(ctx, p.Get, path, func(line *view.State) { p.take(ctx, line) })
}

// take applies a line of the stream.
func (p *peer) take(ctx context.Context, line *view.State) {
	h := p.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	if ctx.Err() != nil || !p.connected && (!line.Complete || line.Router == nil) {
		return
	}
	if !p.connected {
		p.connected, p.trouble = true, ""
		wake(p.recount)
		wake(p.hurry)
		if h.complete && p.report.Router != nil {
			h.journal.add(Event{Kind: "back", Replica: p.Name})
		}
	}
	if p.promoted && line.Complete {
		p.promoted = false
		p.full = true
	}
	for i := range line.Procedures {
		key := view.KeyOf(&line.Procedures[i])
		h.journal.departed(keyOf(key), p.Name, p.report.Procedures[key].Callees, line.Procedures[i].Callees)
	}
	members := p.members()
	p.report.Name = p.Name
	changes, _ := p.report.Fold(&line.RouterState)
	if line.Router != nil {
		p.totals = line.Totals
		h.each(func(page *page) { page.cluster = true })
		wake(h.rewindow)
	}
	if len(changes.Services) > 0 || line.Complete || !slices.Equal(members, p.members()) {
		h.servicesChanged()
	}
	if p.full && h.speaker == p && !line.Complete && p.speaks() && (line.Router == nil || !h.isolated(p)) {
		for i := range line.Procedures {
			key := view.KeyOf(&line.Procedures[i])
			h.apply(keyOf(key), p.report.Procedures[key])
		}
		return
	}
	if h.speaker == p {
		h.speaker = nil // it may have another list than before
	}
	h.choose()
}

// lost notes that a router is not heard any more.
func (h *hub) lost(p *peer, why string) {
	if p.connected {
		p.connected, p.full, p.lostAt = false, false, time.Now()
		p.activity, p.figures = activity{}, nil
		p.reported = nil
		p.ended = nil
		h.mergeProblems()
		if h.complete {
			h.journal.add(Event{Kind: "lost", Replica: p.Name})
		}
		h.choose()
	}
	p.promoted = false
	p.trouble = why
	h.each(func(page *page) { page.cluster, page.activity, page.figures = true, true, true })
}

// isUnknownPath reports whether a router is of a version that does not serve a path.
func isUnknownPath(err error) bool { return view.HasStatus(err, http.StatusNotFound) }

// ask requests a path once.
func ask[T any](ctx context.Context, p *peer, path string) (*T, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	out := new(T)
	err := view.Port(p.Get).Read(ctx, path, out)
	if err != nil {
		return nil, err
	}
	return out, nil
}

// members returns the routers that this one has among the members of the cluster.
func (p *peer) members() []string {
	if p.report.Router == nil {
		return nil
	}
	return p.report.Router.Members
}

// sees reports whether a router has another one among the members of the cluster.
func (p *peer) sees(replica string) bool { return slices.Contains(p.members(), replica) }
