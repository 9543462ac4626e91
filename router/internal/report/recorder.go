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
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/internal/view/incidents"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

const (
	// settleTime is how long the Recorder waits before it processes a change, so that it does not compete with a take-over
	// for CPU time.
	settleTime = 100 * time.Millisecond
	// idleFactor throttles the Recorder's search for changes: the pause before the next search is this multiple of the last
	// one's duration. That leaves the CPU to clients while thousands of procedures come and go.
	idleFactor = 50
	// maxPending is the most changed procedures that are queued individually. Beyond that, the Recorder checks all services
	// and declared procedures for changes.
	maxPending = 1024
)

// Recorder keeps the router's recent past for the web page and the command line: the history of changes (GET /v1/history),
// and a time series of calls (GET /v1/series). It samples the calls every view.SeriesStep; such an interval is called a
// step.
//
// It records only subjects, which are the services and the declared procedures outside of services. Undeclared procedures
// are not recorded, so that clients cannot make it grow. It reads only data that the administration port shows anyway.
type Recorder struct {
	AccessHistory *AccessHistory
	Jobs          *Jobs

	crashes crashes
	// drainBegan is nil until this router begins to stop.
	drainBegan atomic.Pointer[time.Time]
	wake       chan struct{}
	// stopping asks Run to send the history to other routers, because this router stops. Run closes the received channel
	// when it is done.
	stopping chan chan struct{}

	pendingMu sync.Mutex
	pending   pendingChanges

	// Only the goroutine of Run uses the fields from here to mu.
	reporter *Reporter
	finder   *ProblemFinder
	members  map[member.ID]*memberState
	// departed holds, during one run of recordChanges, the routers that have left. Their last messages may be pending.
	departed map[member.ID]*memberState
	links    map[string]linkState // keyed by the other router's name
	subjects map[view.Subject]*subjectState
	// routerLeft is when a router was last lost or began to stop. routerLeaving is the same, but keeps advancing while a
	// router is still stopping. Both include this router.
	routerLeft     time.Time
	routerLeaving  time.Time
	lastCallCounts map[*dealer.Figures]*countedCalls
	totals         routerTotals
	// instanceExits collects, during one run of recordChanges, the instances at this router that have stopped or crashed.
	instanceExits []formerInstance
	// calleeProblems caches the problems of callees, such as NoCallee. calleesChanged is true if a callee list has changed
	// since, so that findProblems must evaluate them again.
	calleeProblems  []view.Problem
	calleesChanged  bool
	ongoingProblems map[problemKey]*ongoingProblem
	// handoverDelays maps each procedure that has recently delayed a handover to its latest history entry.
	handoverDelays map[view.Subject]*incidents.Change
	// problemsAtStart is the set of problems that already existed when recording began. Those that are a continuous
	// condition, such as missing procedures, rather than a series of failures get no history entry.
	problemsAtStart map[problemKey]bool
	// newProblems counts the problems that began in the current sampling interval; see maxNewProblems.
	newProblems int
	incidentLog incidentLog

	mu sync.Mutex
	// since is when recording began. It is zero until then.
	since time.Time
	log   incidents.Log
	// logVersion grows whenever entries of log are added or expire.
	logVersion uint64
	// routerSeries is the time series of all calls of this router. Its field Recent is not set.
	routerSeries view.Series
	// series maps each service or procedure that had calls within view.SeriesLength to its time series.
	series map[view.Subject]*subjectSeries
}

// pendingChanges collects the notifications of changed procedures, and the messages of other routers, that the Recorder has
// yet to process.
type pendingChanges struct {
	// since is the time of the first pending notification, or zero if there is none.
	since time.Time
	keys  map[view.ProcedureKey]struct{}
	// all is true if any service or procedure may have changed.
	all bool
	// peerMessages holds the messages from other routers' Recorders, and peerMessageBytes is their total size.
	peerMessages     []receivedPeerMessage
	peerMessageBytes int
}

// NewRecorder returns an empty recorder. Run starts it.
func NewRecorder(logger *slog.Logger) *Recorder {
	return &Recorder{
		AccessHistory:   &AccessHistory{},
		Jobs:            NewJobs(),
		stopping:        make(chan chan struct{}),
		ongoingProblems: map[problemKey]*ongoingProblem{},
		handoverDelays:  map[view.Subject]*incidents.Change{},
		problemsAtStart: map[problemKey]bool{},
		incidentLog:     incidentLog{logger: logger},
		wake:            make(chan struct{}, 1),
		members:         map[member.ID]*memberState{},
		departed:        map[member.ID]*memberState{},
		lastCallCounts:  map[*dealer.Figures]*countedCalls{},
		subjects:        map[view.Subject]*subjectState{},
		series:          map[view.Subject]*subjectSeries{},
	}
}

// Changed notifies the Recorder that a procedure has changed. An empty key means that the router's state or the cluster's
// membership has changed. It never blocks.
func (r *Recorder) Changed(key view.ProcedureKey) {
	r.updatePending(func(p *pendingChanges) {
		switch {
		case key.Realm == "" || p.all:
		case len(p.keys) == maxPending:
			p.all = true
		case p.keys == nil:
			p.keys = map[view.ProcedureKey]struct{}{key: {}}
		default:
			p.keys[key] = struct{}{}
		}
	})
}

// DeclarationsChanged notifies the Recorder that services or declared procedures may have been added or removed.
func (r *Recorder) DeclarationsChanged() { r.updatePending(func(p *pendingChanges) { p.all = true }) }

// NoteDrain records that this router begins to stop. Calls that fail here from now on are attributed to the drain.
func (r *Recorder) NoteDrain() { r.drainBegan.Store(new(time.Now())) }

func (r *Recorder) updatePending(change func(*pendingChanges)) {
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

// Run records until ctx ends. It begins when serving returns true for the first time, because until then the router's view
// of the cluster is incomplete.
func (r *Recorder) Run(ctx context.Context, finder *ProblemFinder, serving func() bool) {
	r.finder = finder
	r.reporter = finder.reporter
	for !serving() {
		if !sleep(ctx, settleTime) {
			return
		}
	}
	r.begin()
	step := time.NewTimer(untilNextSample())
	defer step.Stop()
	pause := settleTime
	var logDue <-chan time.Time // nil unless logIncidents is scheduled
	for {
		select {
		case <-ctx.Done():
			return
		case <-step.C:
			r.recordChanges() // before sample, so that calls can be attributed to the latest changes
			r.broadcastReleasedLeases()
			r.sample(time.Now())
			r.askAboutRecoveries()
			step.Reset(untilNextSample())
		case done := <-r.stopping:
			r.transferHistory()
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
			r.recordChanges()
			pause = min(max(settleTime, idleFactor*time.Since(began)), view.SeriesStep/2)
		}
		if logDue == nil {
			logDue = time.After(logDelay)
		}
	}
}

func untilNextSample() time.Duration {
	now := time.Now()
	return now.Truncate(view.SeriesStep).Add(view.SeriesStep).Sub(now)
}

// sleep waits for d. It returns false if ctx ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// begin reads the current state of the cluster as the baseline, without adding it to the history.
func (r *Recorder) begin() {
	now := time.Now()
	notes := r.takePending().peerMessages
	r.compareMembers(now)
	r.compareSubjects(pendingChanges{since: now, all: true})
	r.applyPeerMessages(notes)
	ofCallees, ofFailures, _ := r.finder.findNow(true)
	r.calleeProblems = ofCallees
	for _, found := range slices.Concat(ofCallees, ofFailures) {
		r.problemsAtStart[problemKeyOf(&found)] = true
	}
	r.totals = r.readTotals(now)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.since = now
}

// recordChanges adds to the history the changes of routers, links and instances since its previous run.
func (r *Recorder) recordChanges() {
	pending := r.takePending()
	changes := append(r.compareMembers(pending.since), r.compareSubjects(pending)...)
	r.mu.Lock()
	for _, change := range changes {
		r.add(change)
		r.reporter.silentInstances.noteChange(&change)
	}
	r.mu.Unlock()
	r.compareLinks()
	if len(r.instanceExits) > 0 {
		r.recordInstanceExits(r.instanceExits)
		r.broadcast(&peerMessage{InstanceExits: r.instanceExits})
		r.instanceExits = nil
	}
	r.applyPeerMessages(pending.peerMessages)
	r.noteLostCalls()
	r.sendDeliveries()
}

// add appends change to the history. Called with mu held.
func (r *Recorder) add(change incidents.Change) {
	r.logVersion++
	r.log.Add(change)
}

// HistoryOf answers GET /v1/history. reporter supplies the router's name, and query may be nil.
func (r *Recorder) HistoryOf(reporter *Reporter, query url.Values) *incidents.History {
	r.mu.Lock()
	defer r.mu.Unlock()
	out := &incidents.History{Router: reporter.realms.Replica, Member: reporter.realms.Node.Member(), Since: r.since, Version: r.log.Version()}
	if query.Get("unless") != strconv.FormatUint(out.Version, 10) {
		r.log.CopyTo(out)
	}
	return out
}

// subjectOf returns the service that key names or belongs to, or else the declared procedure itself. It returns false if key
// is not declared.
func (r *Reporter) subjectOf(key registry.ProcedureKey) (view.Subject, bool) {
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
