package ui

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

const (
	// problemsPollInterval is the pause between two requests for a router's problems.
	problemsPollInterval = time.Second
	// freshFor is how long a router's problems count as evidence after they were requested. A router that leaves a request
	// unanswered for as long counts as silent, whatever its state stream said last.
	freshFor = 3 * time.Second
)

// problemPoll is the state of the requests for one router's problems.
type problemPoll struct {
	// askedAt is when the oldest unanswered request began, or zero if there is none.
	askedAt time.Time
	// readAt is when the last successful request began.
	readAt time.Time
	// failure is the error of the last request, or "".
	failure string
}

// pollProblems reads the router's problems while a page is visible. It has a goroutine of its own, so that the slow answer to
// another request does not let the evidence age.
func (p *peer) pollProblems(ctx context.Context) {
	for {
		if pause, _ := p.hub.nextPoll(p); pause > 0 {
			p.readProblems(ctx)
		}
		select {
		case <-ctx.Done():
			return
		case <-p.problemsWake:
		case <-time.After(problemsPollInterval):
		}
	}
}

// readProblems asks a router for the problems of procedures and services.
func (p *peer) readProblems(ctx context.Context) {
	h := p.hub
	began := time.Now()
	h.mu.Lock()
	if p.problemPoll.askedAt.IsZero() {
		p.problemPoll.askedAt = began
	}
	h.mu.Unlock()
	got, err := fetch[view.Problems](ctx, p, "/v1/problems")
	h.mu.Lock()
	defer h.mu.Unlock()
	if ctx.Err() != nil || !p.connected {
		return
	}
	defer h.reassess()
	if err != nil {
		p.problemPoll.failure = err.Error()
		if _, answered := errors.AsType[*view.StatusError](err); answered {
			p.problemPoll.askedAt = time.Time{}
		}
		return
	}
	p.problemPoll = problemPoll{readAt: began}
	if !reflect.DeepEqual(got, p.reportedProblems) {
		p.reportedProblems = got
		h.mergeProblems()
	}
}

// isSilent reports whether the router has left a request unanswered for freshFor.
func (p *peer) isSilent() bool {
	return !p.problemPoll.askedAt.IsZero() && time.Since(p.problemPoll.askedAt) >= freshFor
}

func (p *peer) hasFreshProblems() bool { return time.Since(p.problemPoll.readAt) < freshFor }

// isConnecting reports whether the first answer to the request for the router's state stream is not due yet.
func (p *peer) isConnecting() bool {
	return p.Get != nil && !p.connected && p.streamError == "" && !p.isSilent()
}

// isAwaited reports whether the router's evidence is missing only because its answer is not due yet.
func (p *peer) isAwaited() bool {
	return p.isConnecting() || p.connected && !p.isSilent() && !p.hasFreshProblems() && p.problemPoll.failure == ""
}

// assessment is the state of the cluster according to the routers' recent answers. It also changes while nothing arrives.
type assessment struct {
	view.Verdict
	// reading is true if answers that are not due yet may change the verdict.
	reading bool
	// silent names the connected routers that do not answer, and unread those whose problems cannot be read.
	silent, unread []string
}

func (h *hub) assess() assessment {
	if h.cluster == nil {
		return assessment{Verdict: (&view.Evidence{Replicas: 1}).Verdict()}
	}
	// After a pause the hub has no routers until the Source has listed them again.
	a := assessment{reading: len(h.peers) < len(h.cluster.Routers) && h.sourceError == ""}
	evidence := view.Evidence{
		Replicas: h.cluster.Replicas, Standalone: h.cluster.Standalone,
		States: map[string]*v1alpha1.RouterReplicaState{}, Problems: map[string]*view.Problems{},
	}
	for _, p := range h.sortedRouters() {
		a.reading = a.reading || p.isAwaited()
		switch {
		case !p.connected:
			evidence.Silent = append(evidence.Silent, p.Name)
			continue
		case p.isSilent():
			evidence.Silent = append(evidence.Silent, p.Name)
			a.silent = append(a.silent, p.Name)
			continue
		case p.hasFreshProblems():
			evidence.Problems[p.Name] = p.reportedProblems
		case p.problemPoll.failure != "":
			a.unread = append(a.unread, p.Name)
		}
		evidence.States[p.Name] = p.report.Router
	}
	a.Verdict = evidence.Verdict()
	a.reading = a.reading && a.Serving != view.Served
	if a.reading {
		a.Verdict = view.Verdict{Serving: view.NotKnown}
	}
	return a
}

// reassess updates what depends on the time, and notifies the pages of a change.
func (h *hub) reassess() {
	now := time.Now()
	if slices.ContainsFunc(h.reportedProblems.Problems, func(p view.Problem) bool { return p.PastSummary(now) != p.PastSummary(h.mergedAt) }) {
		h.mergeProblems()
	}
	if next := h.assess(); !reflect.DeepEqual(next, h.assessment) {
		h.assessment = next
		h.notifyPages(func(p *page) { p.clusterChanged = true })
	}
}
