package report

import (
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/services"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/admin"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/dealer"
)

const (
	// SampleEvery is how often [ProblemFinder.Sample] is to be called.
	SampleEvery = 5 * time.Second
	// problemsValid is how long found problems are reused, so that many readers cost no more than one.
	problemsValid = time.Second
)

// ProblemFinder finds the problems of the declared procedures and services, as this router sees them.
type ProblemFinder struct {
	reporter  *Reporter
	documents func() *config.Documents

	mu sync.Mutex
	// windows has an entry for each procedure that has been called.
	windows map[*dealer.Figures]*callWindow
	// index is that of the services in indexed.
	index   *services.Index
	indexed *config.Documents
	found   []view.Problem
	foundAt time.Time
}

// NewProblemFinder returns the finder of a router. Documents returns what is served, or nil while the
// router's callee lists are not those of the cluster.
func NewProblemFinder(reporter *Reporter, documents func() *config.Documents) *ProblemFinder {
	return &ProblemFinder{reporter: reporter, documents: documents}
}

// Sample records how many calls of each procedure have ended so far.
func (f *ProblemFinder) Sample() {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := time.Now()
	windows := make(map[*dealer.Figures]*callWindow, len(f.windows))
	for realm := range f.reporter.realms.All {
		for figures := range realm.Dealer.Figures {
			current := totalsOf(figures)
			if current.all == 0 {
				continue
			}
			window := f.window(figures)
			window.add(now, current)
			windows[figures] = window
		}
	}
	f.windows = windows
}

func (f *ProblemFinder) window(figures *dealer.Figures) *callWindow {
	if window := f.windows[figures]; window != nil {
		return window
	}
	return &callWindow{}
}

// Find returns all problems, in no order. The caller must not change them.
func (f *ProblemFinder) Find() []view.Problem {
	docs := f.documents()
	if docs == nil {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if docs != f.indexed {
		f.index = services.NewIndex(docs.Services, docs.Procedures, docs.PartitionPolicy())
		f.indexed = docs
	} else if time.Since(f.foundAt) < problemsValid {
		return f.found
	}
	f.found = append(f.ofCallees(docs), f.ofCalls()...)
	f.foundAt = time.Now()
	return f.found
}

func (f *ProblemFinder) ofCallees(docs *config.Documents) []view.Problem {
	var found []view.Problem
	for _, p := range docs.Procedures {
		service, _ := f.index.Lookup(p.Spec.Realm, p.Spec.Match, p.Spec.URI)
		if service != nil {
			continue // the service is judged as a whole
		}
		state := f.reporter.Procedure(admin.ProcedureKey{Realm: p.Spec.Realm, Match: p.Spec.Match, URI: p.Spec.URI})
		found = append(found, view.JudgeProcedure(&p.Spec, &state)...)
	}
	keys := make([]admin.ServiceKey, len(docs.Services))
	for i, service := range docs.Services {
		keys[i] = admin.ServiceKey{Realm: service.Spec.Realm, ID: service.ID()}
	}
	if len(keys) > 0 {
		for i, state := range f.reporter.Services(keys) {
			found = append(found, view.JudgeService(docs.Services[i], &state)...)
		}
	}
	return found
}

func (f *ProblemFinder) ofCalls() []view.Problem {
	var found []view.Problem
	for realm := range f.reporter.realms.All {
		for figures := range realm.Dealer.Figures {
			current := totalsOf(figures)
			if current.all == 0 {
				continue
			}
			subject := view.Subject{Realm: realm.Name, URI: figures.URI, Match: v1alpha1.MatchPolicy(figures.Match.String())}
			service, _ := f.index.Lookup(subject.Realm, subject.Match, subject.URI)
			if service != nil {
				subject.Service = service.ID()
			}
			recent := f.window(figures).recent(f.reporter.realms.Replica, current)
			found = append(found, view.JudgeCalls(subject, recent)...)
		}
	}
	return found
}
