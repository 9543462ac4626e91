package report

import (
	"context"
	"net/url"
	"strconv"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/incidents"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/admin"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/dealer"
)

const (
	// settleTime is how long the recorder waits after a change, so that it takes no processor time from a take-over.
	settleTime = 100 * time.Millisecond
	// idleFactor is the ratio of the pause after a comparison to its duration. While thousands of procedures come and
	// go, it leaves the processor to the clients.
	idleFactor = 50
	// maxPending is how many changed procedures are noted by name. Beyond that, all subjects are compared.
	maxPending = 1024
)

// Recorder keeps what a page or command that starts later needs to know about the past: the history of changes
// (GET /v1/history), and the calls of the last minutes (GET /v1/series).
//
// Its subjects are the services, and the declared procedures outside of services. Others are not recorded, so that
// clients cannot make it grow. It only reads what the administration port shows anyway.
type Recorder struct {
	wake chan struct{}

	pendingMu sync.Mutex
	pending   pendingChanges

	// Only the goroutine of Run uses the fields from here to mu.
	reporter *Reporter
	members  map[cluster.MemberID]*memberState
	subjects map[view.Subject]*subjectState
	// routerLeft is when a router was last lost or began to stop.
	routerLeft time.Time
	counted    map[*dealer.Figures]*countedCalls
	totals     routerTotals

	mu sync.Mutex
	// since is when the first comparison was made. It is zero until then.
	since time.Time
	log   incidents.Log
	// router is the series of all calls, without Recent.
	router view.Series
	// series has an entry for each subject with calls within view.SeriesLength.
	series map[view.Subject]*subjectSeries
}

// pendingChanges are the changes that have not been compared yet.
type pendingChanges struct {
	// since is the time of the first one; zero if there is none.
	since time.Time
	keys  map[admin.ProcedureKey]struct{}
	// all reports that any subject may have changed.
	all bool
}

// NewRecorder returns an empty recorder. Run starts it.
func NewRecorder() *Recorder {
	return &Recorder{
		wake:     make(chan struct{}, 1),
		members:  map[cluster.MemberID]*memberState{},
		subjects: map[view.Subject]*subjectState{},
		series:   map[view.Subject]*subjectSeries{},
	}
}

// Changed notes that a procedure has changed or, with an empty key, the router or its members. It never blocks.
func (r *Recorder) Changed(key admin.ProcedureKey) {
	r.note(func(p *pendingChanges) {
		switch {
		case key.Realm == "" || p.all:
		case len(p.keys) == maxPending:
			p.all = true
		case p.keys == nil:
			p.keys = map[admin.ProcedureKey]struct{}{key: {}}
		default:
			p.keys[key] = struct{}{}
		}
	})
}

// DeclarationsChanged notes that subjects may have been added or removed.
func (r *Recorder) DeclarationsChanged() { r.note(func(p *pendingChanges) { p.all = true }) }

func (r *Recorder) note(change func(*pendingChanges)) {
	r.pendingMu.Lock()
	defer r.pendingMu.Unlock()
	change(&r.pending)
	if !r.pending.since.IsZero() {
		return
	}
	r.pending.since = time.Now()
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

func (r *Recorder) takePending() pendingChanges {
	r.pendingMu.Lock()
	defer r.pendingMu.Unlock()
	taken := r.pending
	r.pending = pendingChanges{}
	if taken.since.IsZero() {
		taken.since = time.Now()
	}
	return taken
}

// Run records until ctx ends. It begins when serving reports true for the first time: until then the router's lists
// are not those of the cluster.
func (r *Recorder) Run(ctx context.Context, reporter *Reporter, serving func() bool) {
	r.reporter = reporter
	for !serving() {
		if !sleep(ctx, settleTime) {
			return
		}
	}
	r.begin()
	step := time.NewTimer(untilNextStep())
	defer step.Stop()
	pause := settleTime
	for {
		select {
		case <-ctx.Done():
			return
		case <-step.C:
			r.compare() // first, so that the calls of this step count for its changes
			r.sample(time.Now())
			step.Reset(untilNextStep())
		case <-r.wake:
			if !sleep(ctx, pause) {
				return
			}
			began := time.Now()
			r.compare()
			pause = min(max(settleTime, idleFactor*time.Since(began)), view.SeriesStep/2)
		}
	}
}

func untilNextStep() time.Duration {
	now := time.Now()
	return now.Truncate(view.SeriesStep).Add(view.SeriesStep).Sub(now)
}

// sleep waits, and reports false if ctx ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// begin reads the present state, which is no change.
func (r *Recorder) begin() {
	now := time.Now()
	r.takePending()
	r.compareMembers(now)
	r.compareSubjects(pendingChanges{since: now, all: true})
	r.totals = r.readTotals(now)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.since = now
}

// compare records the differences between the present state and the last one.
func (r *Recorder) compare() {
	pending := r.takePending()
	changes := append(r.compareMembers(pending.since), r.compareSubjects(pending)...)
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, change := range changes {
		r.log.Add(change)
	}
}

// History answers GET /v1/history for the router with these names.
func (r *Recorder) History(router, member string, query url.Values) *incidents.History {
	r.mu.Lock()
	defer r.mu.Unlock()
	out := &incidents.History{Router: router, Member: member, Since: r.since, Version: r.log.Version()}
	if query.Get("unless") != strconv.FormatUint(out.Version, 10) {
		out.Changes, out.Impacts = r.log.Entries()
	}
	return out
}

// subjectOf returns the subject that a procedure or the election of a service belongs to, and reports whether there is one.
func (r *Recorder) subjectOf(key cluster.ProcedureKey) (view.Subject, bool) {
	d := r.reporter.realms.Node.Declaration(key)
	switch {
	case d == nil:
		return view.Subject{}, false
	case key.IsService():
		return view.Subject{Realm: key.Realm, Service: key.ServiceID()}, true
	case d.Service != "":
		return view.Subject{Realm: key.Realm, Service: d.Service}, true
	}
	return view.Subject{Realm: key.Realm, URI: key.URI, Match: v1alpha1.MatchPolicy(key.Match.String())}, true
}
