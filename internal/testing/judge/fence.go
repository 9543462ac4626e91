package judge

import (
	"fmt"
	"slices"
	"time"
)

// Work is an activity of a callee for a procedure in one term: an open call, or a background job.
type Work struct {
	Procedure string
	// Callee identifies the session. It must be comparable.
	Callee any
	// Term is the fencing term of the work, or 0 for a call that has none.
	Term uint64
	Job  bool
	// Life is the time span of the work. A job ends when it stops or its lease expires, so a test extends Life with each renewal.
	Life Span
	// Renewed is when a job got its latest renewal, or 0.
	Renewed time.Duration
}

func (w *Work) String() string {
	kind := "a call"
	if w.Job {
		kind = "the job"
	}
	return fmt.Sprintf("%s of %v in term %d from %v", kind, w.Callee, w.Term, w.Life.From)
}

// Fence checks the guarantee P8 (exclusive callees) for each procedure, from the view of a database that refuses writes of earlier terms.
// It knows nothing of services, so no edit of a declaration can hide a violation.
//
// Each field other than Report corresponds to an exception in docs/guarantees.md, and never applies if it is zero.
type Fence struct {
	Report func(Violation)

	// FinishWithin, unless it is 0, is how long a call must have been open before a later term may begin beside it.
	FinishWithin time.Duration
	// Undeclared reports whether some router may have had no election for the procedure when the work began.
	Undeclared func(w *Work) bool
	// CutOff reports whether the callee of a call may have been cut off or paused, so that it works on the call after its term.
	CutOff func(call *Work) bool
	// Forgotten reports whether all routers that knew the term of the earlier work were lost or cut off, and clocks differ.
	Forgotten func(earlier, later *Work) bool
	// LeaseLost reports whether all routers that knew the lease of a job were lost.
	LeaseLost func(job *Work) bool

	// open holds, for each procedure, the work that had not ended when the latest work began.
	open map[string][]*Work
	// latest holds, for each procedure, the first work of the highest term so far.
	latest map[string]*Work
}

// Begin checks work that begins now, at w.Life.From. Work must be reported in the order of its beginning.
func (f *Fence) Begin(w *Work) {
	if f.open == nil {
		f.open = map[string][]*Work{}
		f.latest = map[string]*Work{}
	}
	open := slices.DeleteFunc(f.open[w.Procedure], func(other *Work) bool {
		return other.Life.To <= w.Life.From || other.Job && applies(f.LeaseLost, other)
	})
	f.open[w.Procedure] = open
	if w.Term == 0 {
		f.checkWithoutTerm(w, open)
		return
	}
	for _, other := range open {
		f.checkOverlap(other, w)
	}
	f.checkTerm(w)
	f.open[w.Procedure] = append(open, w)
}

// checkWithoutTerm checks a call that has no term. A lease stays valid after its procedure's declaration is deleted, so the call must not
// go to another callee until the lease ends.
func (f *Fence) checkWithoutTerm(call *Work, open []*Work) {
	if call.Job || !applies(f.Undeclared, call) {
		f.report("no term", "%v has no term", call)
	}
	for _, other := range open {
		if other.Job && other.Callee != call.Callee && !applies(f.Undeclared, other) {
			f.report("lease", "%v begins during %v", call, other)
		}
	}
}

func (f *Fence) checkOverlap(earlier, later *Work) {
	if earlier.Callee == later.Callee && earlier.Term == later.Term {
		return
	}
	stale := earlier
	if later.Term < earlier.Term {
		stale = later
	}
	switch {
	case earlier.Job && later.Job:
		f.report("two leases", "%v begins during %v", later, earlier)
	case stale.Job:
		f.report("lease", "%v begins during %v", later, earlier)
	case f.FinishWithin > 0 && later.Life.From-stale.Life.From >= f.FinishWithin:
	case applies(f.Undeclared, earlier) && applies(f.Undeclared, later):
	case !applies(f.CutOff, stale):
		f.report("open call", "%v begins during %v", later, earlier)
	}
}

func (f *Fence) checkTerm(w *Work) {
	latest := f.latest[w.Procedure]
	switch {
	case latest == nil, w.Term > latest.Term:
		f.latest[w.Procedure] = w
	case w.Term == latest.Term && w.Callee != latest.Callee:
		f.report("shared term", "%v follows %v", w, latest)
	case w.Term == latest.Term:
	case appliesTo(f.Forgotten, latest, w):
		f.latest[w.Procedure] = w
	case w.Job || !applies(f.CutOff, w):
		f.report("term", "%v follows %v", w, latest)
	}
}

// report reports a violation. The first argument of the format is the work that has just begun.
func (f *Fence) report(rule, format string, w *Work, others ...any) {
	text := fmt.Sprintf(format, append([]any{w}, others...)...)
	f.Report(Violation{Promise: "P8", Rule: rule, Text: w.Procedure + ": " + text})
}
