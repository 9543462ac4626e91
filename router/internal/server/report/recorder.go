package report

import (
	"context"
	"log/slog"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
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
	Past *Past
	Jobs *Jobs

	crashes crashes
	// drainBegan is nil until this router begins to stop.
	drainBegan atomic.Pointer[time.Time]
	wake       chan struct{}
	// stopping takes the request of HandOver, which is closed when it is done.
	stopping chan chan struct{}

	pendingMu sync.Mutex
	pending   pendingChanges

	// Only the goroutine of Run uses the fields from here to mu.
	reporter *Reporter
	finder   *ProblemFinder
	members  map[cluster.MemberID]*memberState
	links    map[string]linkState // by replica
	subjects map[view.Subject]*subjectState
	// routerLeft is when a router was last lost or began to stop, and routerLeaving when one was last found lost or
	// stopping. That includes this router.
	routerLeft    time.Time
	routerLeaving time.Time
	counted       map[*dealer.Figures]*countedCalls
	totals        routerTotals
	// departures are the instances that have left this router in the current comparison.
	departures []formerInstance
	// ofCallees are the problems of the callee lists, which are judged again only if listsChanged is set.
	ofCallees    []view.Problem
	listsChanged bool
	episodes     map[episodeKey]*episode
	// delays has the latest entry of each procedure that has recently delayed a handover.
	delays map[view.Subject]*incidents.Change
	// foundAtStart has the problems that are older than the router, until their episode begins.
	foundAtStart map[episodeKey]bool
	// newEpisodes counts those of the current step.
	newEpisodes int
	incidentLog incidentLog

	mu sync.Mutex
	// since is when the first comparison was made. It is zero until then.
	since time.Time
	log   incidents.Log
	// changes counts the changes in log.
	changes uint64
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
	// notes are those of other routers, and noteBytes is their size.
	notes     []receivedNote
	noteBytes int
}

// NewRecorder returns an empty recorder. Run starts it.
func NewRecorder(logger *slog.Logger) *Recorder {
	return &Recorder{
		Past:         &Past{},
		Jobs:         NewJobs(),
		stopping:     make(chan chan struct{}),
		episodes:     map[episodeKey]*episode{},
		delays:       map[view.Subject]*incidents.Change{},
		foundAtStart: map[episodeKey]bool{},
		incidentLog:  incidentLog{logger: logger},
		wake:         make(chan struct{}, 1),
		members:      map[cluster.MemberID]*memberState{},
		counted:      map[*dealer.Figures]*countedCalls{},
		subjects:     map[view.Subject]*subjectState{},
		series:       map[view.Subject]*subjectSeries{},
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

// NoteDrain notes that this router begins to stop. The calls that fail here from now on count for that.
func (r *Recorder) NoteDrain() { r.drainBegan.Store(new(time.Now())) }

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
func (r *Recorder) Run(ctx context.Context, finder *ProblemFinder, serving func() bool) {
	r.finder = finder
	r.reporter = finder.reporter
	for !serving() {
		if !sleep(ctx, settleTime) {
			return
		}
	}
	r.begin()
	step := time.NewTimer(untilNextStep())
	defer step.Stop()
	pause := settleTime
	var logDue <-chan time.Time // nil unless a change waits for its line
	for {
		select {
		case <-ctx.Done():
			return
		case <-step.C:
			r.compare() // first, so that the calls of this step count for its changes
			r.greet()
			r.tellOfJobs()
			r.sample(time.Now())
			step.Reset(untilNextStep())
		case done := <-r.stopping:
			r.handOver()
			close(done)
		case <-logDue:
			logDue = nil
			r.logIncidents(false)
			continue
		case <-r.wake:
			if !sleep(ctx, pause) {
				return
			}
			began := time.Now()
			r.compare()
			pause = min(max(settleTime, idleFactor*time.Since(began)), view.SeriesStep/2)
		}
		if logDue == nil {
			logDue = time.After(logDelay)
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
	notes := r.takePending().notes
	r.compareMembers(now)
	r.compareSubjects(pendingChanges{since: now, all: true})
	r.readNotes(notes)
	r.greet()
	ofCallees, ofFailures, _ := r.finder.findNow(true)
	r.ofCallees = ofCallees
	for _, found := range slices.Concat(ofCallees, ofFailures) {
		r.foundAtStart[episodeOf(&found)] = true
	}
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
	for _, change := range changes {
		r.add(change)
	}
	r.mu.Unlock()
	r.compareLinks()
	if len(r.departures) > 0 {
		r.recordDepartures(r.departures)
		r.broadcast(&note{Departures: r.departures})
		r.departures = nil
	}
	r.readNotes(pending.notes)
}

// add records a change. Called with mu held.
func (r *Recorder) add(change incidents.Change) {
	r.changes++
	r.log.Add(change)
}

// HistoryOf answers GET /v1/history for the router of a reporter. The query may be nil.
func (r *Recorder) HistoryOf(reporter *Reporter, query url.Values) *incidents.History {
	r.mu.Lock()
	defer r.mu.Unlock()
	out := &incidents.History{Router: reporter.realms.Replica, Member: reporter.realms.Node.Member(), Since: r.since, Version: r.log.Version()}
	if query.Get("unless") != strconv.FormatUint(out.Version, 10) {
		r.log.CopyTo(out)
	}
	return out
}

// subjectOf returns the subject that a procedure or the election of a service belongs to, and reports whether there is one.
func (r *Reporter) subjectOf(key cluster.ProcedureKey) (view.Subject, bool) {
	d := r.realms.Node.Declaration(key)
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
