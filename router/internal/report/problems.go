package report

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/rules/services"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/internal/access/opencalls"
	"github.com/wamp-operator/wamp-operator/router/internal/admin"
	"github.com/wamp-operator/wamp-operator/router/internal/calllog"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// SampleEvery is how often [ProblemFinder.Sample] is to be called.
	SampleEvery = 5 * time.Second
	// problemCacheTTL is how long the list of problems is cached, so that many readers cost no more than one.
	problemCacheTTL = time.Second
)

// ProblemFinder finds the problems of the declared procedures and services, as this router sees them.
type ProblemFinder struct {
	// AuthenticatorAnswers returns how an authenticator has answered recent log-ins. It must be set before the finder is
	// used.
	AuthenticatorAnswers func(realm, procedure string) opencalls.AnswerStats

	reporter  *Reporter
	recorder  *Recorder
	documents func() *config.Documents

	mu sync.Mutex
	// windows maps each procedure that has been called to its sliding window of recent calls.
	windows map[*dealer.Figures]*callWindow
	// index looks up the WampService of a procedure. indexedDocuments is the configuration from which it was built.
	index            *services.Index
	indexedDocuments *config.Documents
	capacity         capacityMonitor
	cachedProblems   []view.Problem
	foundAt          time.Time
	// missingCallees caches the services and procedures with standbys: 0 that have no callee, as of foundAt.
	missingCallees []view.MissingCallee
	// recoveryQueries holds the queries for the problems with calls that were last found, until they are sent.
	recoveryQueries []recoveryQuery
	// silent holds the callees of this router that had left a ping unanswered at the last Sample.
	silent map[wamp.ID]*silentCallee
}

// NewProblemFinder returns a router's ProblemFinder. documents must return the realms, services and procedures that the
// router serves, or nil while its view of the cluster's callees is incomplete.
func NewProblemFinder(reporter *Reporter, recorder *Recorder, clients *transport.Stats, documents func() *config.Documents) *ProblemFinder {
	return &ProblemFinder{reporter: reporter, recorder: recorder, capacity: capacityMonitor{clients: clients}, documents: documents, windows: map[*dealer.Figures]*callWindow{}}
}

// Sample records how many calls of each procedure have ended so far, and which callees answer no ping.
func (f *ProblemFinder) Sample() {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := time.Now()
	windows := make(map[*dealer.Figures]*callWindow, len(f.windows))
	for realm := range f.reporter.realms.All {
		for figures := range realm.Dealer.Figures {
			current := totalsOf(figures)
			if current == (totals{}) {
				continue
			}
			window := f.window(figures)
			window.add(now, current)
			windows[figures] = window
		}
	}
	f.windows = windows
	f.findSilentCallees()
}

func (f *ProblemFinder) window(figures *dealer.Figures) *callWindow {
	if window := f.windows[figures]; window != nil {
		return window
	}
	return &callWindow{}
}

// Find returns all problems, in no order. The caller must not change them.
func (f *ProblemFinder) Find() []view.Problem {
	found, _ := f.findRecent()
	return found
}

// MissingCallees returns the services and procedures with standbys: 0 that have no callee (see view.MissingCallee), in the order of the
// documents. The caller must not modify the result.
func (f *ProblemFinder) MissingCallees() []view.MissingCallee {
	_, vacancies := f.findRecent()
	return vacancies
}

// findRecent returns the cached problems, and the services and procedures with standbys: 0 that have no callee. It
// recomputes both if they are older than problemCacheTTL, or if the served resources have changed.
func (f *ProblemFinder) findRecent() ([]view.Problem, []view.MissingCallee) {
	docs := f.documents()
	if docs == nil {
		return nil, nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.useDocuments(docs) || time.Since(f.foundAt) >= problemCacheTTL {
		f.cachedProblems, f.missingCallees = f.calleeProblems(docs)
		current, _ := f.callProblems()
		f.cachedProblems = append(f.cachedProblems, f.failureProblems(docs, current)...)
		refusals, _ := f.refusals(f.cachedProblems, f.missingCallees)
		f.cachedProblems = append(f.cachedProblems, refusals...)
		f.foundAt = time.Now()
	}
	return f.cachedProblems, f.missingCallees
}

// findNow returns the problems for the history, without using the cache. ofFailures holds the problems with calls, log-ins,
// jobs, crashes and limits. It includes recent failures that are over, which may have begun since the last sample. ofCallees
// holds problems such as a missing callee, and is computed only if the parameter callees is true. ok is false while the
// router's view of the cluster is incomplete.
func (f *ProblemFinder) findNow(callees bool) (ofCallees, ofFailures []view.Problem, ok bool) {
	docs := f.documents()
	if docs == nil {
		return nil, nil, false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.useDocuments(docs) {
		f.foundAt = time.Time{}
	}
	if callees {
		ofCallees, _ = f.calleeProblems(docs)
	}
	current, over := f.callProblems()
	return ofCallees, f.failureProblems(docs, append(current, over...)), true
}

// useDocuments rebuilds the index of WampServices unless it was built from docs, and reports whether it did.
func (f *ProblemFinder) useDocuments(docs *config.Documents) bool {
	if docs == f.indexedDocuments {
		return false
	}
	f.index = services.NewIndex(docs.Services, docs.Procedures)
	f.indexedDocuments = docs
	return true
}

// failureProblems returns ofCalls, and the problems with single callees, log-ins, jobs, crashes and limits. It returns at most one problem for
// each combination of a reason and a service or procedure, because these are the labels of a metric and must be unique.
func (f *ProblemFinder) failureProblems(docs *config.Documents, ofCalls []view.Problem) []view.Problem {
	found := slices.Concat(
		ofCalls, f.frozenCallees(), f.rejectionProblems(docs), f.denialProblems(), f.authenticatorProblems(docs),
		f.recorder.Jobs.find(f.reporter), f.recorder.crashes.find(f.reporter), f.capacity.find(f.reporter),
		view.EvaluateJobProgress(f.JobProgress(), time.Now()),
	)
	slices.SortFunc(found, func(a, b view.Problem) int {
		return cmp.Or(orderSubjects(a.Subject, b.Subject), cmp.Compare(a.Reason, b.Reason), a.Since.Compare(b.Since), cmp.Compare(a.Text, b.Text))
	})
	return slices.CompactFunc(found, func(a, b view.Problem) bool { return a.Subject == b.Subject && a.Reason == b.Reason })
}

// denialProblems returns the problems of calls that are denied because a recent edit has removed their permission, unless it
// has been restored.
func (f *ProblemFinder) denialProblems() []view.Problem {
	bySubject := map[view.Subject][]view.CallGroup{}
	for _, group := range f.reporter.realms.Calls.Groups(calllog.PermissionRemoved) {
		rules := f.reporter.realms.Access(group.Realm)
		if time.Since(group.Last) > view.ProblemShownFor || rules == nil || rules.Role(group.Role).ForClient(group.AuthID, group.Attributes).Allows(auth.Call, group.URI) {
			continue
		}
		f.reporter.completeGroup(&group)
		subject := view.Subject{Realm: group.Realm}
		if group.Declaration != nil {
			subject = *group.Declaration
		}
		bySubject[subject] = append(bySubject[subject], group)
	}
	var found []view.Problem
	for subject, groups := range bySubject {
		found = append(found, view.EvaluateDenials(subject, groups)...)
	}
	return found
}

// recentFailures maps each declared procedure to its groups of recently failed calls. The field Service of the keys is
// empty.
func (f *ProblemFinder) recentFailures() map[view.Subject][]view.CallGroup {
	bySubject := map[view.Subject][]view.CallGroup{}
	for _, cause := range []calllog.Cause{calllog.RuntimeError, calllog.TimedOut, calllog.GivenUp, calllog.Lost, calllog.Refused, calllog.NoCallee, calllog.NoMajority} {
		for _, group := range f.reporter.realms.Calls.Groups(cause) {
			if group.Declaration != nil && time.Since(group.Last) <= longWindow {
				bySubject[*group.Declaration] = append(bySubject[*group.Declaration], group)
			}
		}
	}
	return bySubject
}

func (f *ProblemFinder) calleeProblems(docs *config.Documents) (found []view.Problem, vacancies []view.MissingCallee) {
	for _, p := range docs.Procedures {
		service, _ := f.index.Lookup(p.Spec.Realm, p.Spec.Match, p.Spec.URI)
		if service != nil {
			continue // the service is evaluated as a whole below
		}
		state := f.reporter.Procedure(view.ProcedureKey{Realm: p.Spec.Realm, Match: p.Spec.Match, URI: p.Spec.URI})
		found = append(found, view.EvaluateProcedure(&p.Spec, &state)...)
		if view.ProcedureLacksOnlyCallee(&p.Spec, &state) {
			subject := view.Subject{Realm: p.Spec.Realm, URI: p.Spec.URI, Match: p.Spec.Match}
			vacancies = append(vacancies, view.MissingCallee{Subject: subject, Invoke: p.Spec.Invoke})
		}
	}
	keys := make([]admin.ServiceKey, len(docs.Services))
	for i, service := range docs.Services {
		keys[i] = admin.ServiceKey{Realm: service.Spec.Realm, ID: service.ID()}
	}
	if len(keys) > 0 {
		for i, state := range f.reporter.Services(keys) {
			service := docs.Services[i]
			found = append(found, view.EvaluateService(service, &state)...)
			if view.ServiceLacksOnlyInstance(service, &state) {
				subject := view.Subject{Realm: service.Spec.Realm, Service: service.ID()}
				vacancies = append(vacancies, view.MissingCallee{Subject: subject, Invoke: service.Spec.Invoke})
			}
		}
	}
	for i := range found {
		if last := f.reporter.silentInstances.of(found[i].Subject); found[i].Reason == view.NoCallee && last.name != "" {
			found[i] = found[i].WithSilentInstance(last.name)
		}
	}
	return found, vacancies
}

// callProblems returns the problems with recent calls that go on, and those that are over.
func (f *ProblemFinder) callProblems() (current, over []view.Problem) {
	failures := f.recentFailures()
	f.recoveryQueries = nil
	for realm := range f.reporter.realms.All {
		if realm.Access.Load() == nil { // a deleted realm keeps its statistics until Set.Forget drops it
			continue
		}
		for figures := range realm.Dealer.Figures {
			counted := totalsOf(figures)
			if counted.all == 0 {
				continue
			}
			subject := subjectOfFigures(realm.Name, figures)
			recent := f.window(figures).recent(f.reporter.realms.Replica, counted)
			recent.SetExamples(failures[subject])
			service, _ := f.index.Lookup(subject.Realm, subject.Match, subject.URI)
			if service != nil {
				subject.Service = service.ID()
			}
			for _, problem := range view.EvaluateCalls(subject, recent) {
				if f.isOver(&problem, figures) {
					over = append(over, problem)
				} else {
					current = append(current, problem)
				}
			}
		}
	}
	return current, over
}

// notices returns the notices about refused callees that are not missed.
func (f *ProblemFinder) notices() []view.Problem {
	problems, missing := f.findRecent()
	f.mu.Lock()
	defer f.mu.Unlock()
	_, refused := f.refusals(problems, missing)
	return view.NewProblems(refused).Problems
}
