package calllog

import (
	"strings"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
)

// maxRejectingCallees is the most registrations whose rejected calls are tracked at a time.
const maxRejectingCallees = 1024

// Callee is one registration of a declared procedure at this router.
type Callee struct {
	Realm     string
	Procedure Pattern
	Session   uint64
	Instance  string
	// Calls is the histogram of all calls that have ended at the callee. The pointer also identifies the registration.
	Calls *Histogram
}

func (c *Callee) calls() uint64 {
	var counts Durations
	c.Calls.AddTo(&counts)
	return counts.Count
}

// Run is a streak of recent calls in which one callee has mostly answered with standard WAMP errors, such as
// wamp.error.invalid_argument; see view.RejectionStreak.
type Run struct {
	Callee
	view.RejectionStreak
	// Ended is the callee's total number of ended calls, at the time when Log.Runs returned this value.
	Ended uint64
}

type rejectionTracker struct {
	mu       sync.Mutex
	byCallee map[*Histogram]*Run
}

// AddRejection records that a callee has answered a call with a standard WAMP error, such as wamp.error.invalid_argument
// (see view.IsRejection). by.Calls must already include that call. recent is the callee's number of recent calls, from its
// view.RecentCount. l may be nil.
func (l *Log) AddRejection(by Callee, errorURI string, recent uint64) {
	if l == nil {
		return
	}
	l.rejections.mu.Lock()
	defer l.rejections.mu.Unlock()
	run := l.rejections.byCallee[by.Calls]
	if run == nil {
		if len(l.rejections.byCallee) == maxRejectingCallees {
			return
		}
		if l.rejections.byCallee == nil {
			l.rejections.byCallee = map[*Histogram]*Run{}
		}
		by.Instance = strings.Clone(truncate(by.Instance))
		run = &Run{Callee: by}
		l.rejections.byCallee[by.Calls] = run
	}
	run.Add(truncatedCopy(run.Error, errorURI), by.calls(), recent, time.Now())
}

// Runs returns, in no order, each callee's ongoing streak of calls that it has mostly rejected with errors such as
// wamp.error.invalid_argument. It forgets the streaks that have ended.
func (l *Log) Runs() []Run {
	l.rejections.mu.Lock()
	defer l.rejections.mu.Unlock()
	now := time.Now()
	var open []Run
	for callee, run := range l.rejections.byCallee {
		run.Ended = run.calls()
		if run.IsOver(run.Ended, now) {
			delete(l.rejections.byCallee, callee)
			continue
		}
		open = append(open, *run)
	}
	return open
}
