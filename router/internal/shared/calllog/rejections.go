package calllog

import (
	"strings"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/base/latency"
)

// maxRuns is for how many registrations rejections are counted at a time.
const maxRuns = 1024

// Callee is one registration of a declared procedure at this router.
type Callee struct {
	Realm     string
	Procedure Pattern
	Session   uint64
	Instance  string
	// Calls has an entry for each call that has ended at the callee. It identifies the registration.
	Calls *latency.Histogram
}

func (c *Callee) calls() uint64 {
	var counts latency.Counts
	c.Calls.AddTo(&counts)
	return counts.Count
}

// Run is the recent rejections of a callee.
type Run struct {
	Callee
	view.Rejections
	// Ended is the number of calls that had ended at the callee when Runs was called.
	Ended uint64
}

type runs struct {
	mu       sync.Mutex
	byCallee map[*latency.Histogram]*Run
}

// AddRejection records that a callee has rejected a call, which Callee.Calls must already count; see view.IsRejection.
// recent is the callee's view.RecentCount. l may be nil.
func (l *Log) AddRejection(by Callee, errorURI string, recent uint64) {
	if l == nil {
		return
	}
	l.runs.mu.Lock()
	defer l.runs.mu.Unlock()
	run := l.runs.byCallee[by.Calls]
	if run == nil {
		if len(l.runs.byCallee) == maxRuns {
			return
		}
		if l.runs.byCallee == nil {
			l.runs.byCallee = map[*latency.Histogram]*Run{}
		}
		by.Instance = strings.Clone(cut(by.Instance))
		run = &Run{Callee: by}
		l.runs.byCallee[by.Calls] = run
	}
	run.Add(keep(run.Error, errorURI), by.calls(), recent, time.Now())
}

// Runs returns the runs of rejections that have not ended, in no order, and drops the others.
func (l *Log) Runs() []Run {
	l.runs.mu.Lock()
	defer l.runs.mu.Unlock()
	now := time.Now()
	var open []Run
	for callee, run := range l.runs.byCallee {
		run.Ended = run.calls()
		if run.IsOver(run.Ended, now) {
			delete(l.runs.byCallee, callee)
			continue
		}
		open = append(open, *run)
	}
	return open
}
