package day

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
)

// Row holds the clients' observations in one step.
type Row struct {
	// Scenario is one of [Scenarios], and Step is the name of one of its steps.
	Scenario, Step string
	Took           time.Duration
	// Calls counts calls, streams and publications, including nested ones. Failed counts those that ended in an error, and
	// Excused the failures that the step allows.
	Calls, Failed, Excused int
	// LongestWait is the time of the slowest short call or publication that succeeded.
	LongestWait time.Duration
	LostEvents  int
	// WithoutJob is the sum of the times in which the job of a service ran nowhere.
	WithoutJob time.Duration
	// Violations describes each failed check. The step has passed if the list is empty.
	Violations []string
}

func (r *Row) violatef(format string, args ...any) {
	r.Violations = append(r.Violations, fmt.Sprintf(format, args...))
}

// stepChecker checks the journal's records for one step. A request belongs to the step in which it ends.
type stepChecker struct {
	row        *Row
	step       judge.Span
	exceptions *exceptions
	timed      bool
	// operations holds the operations of the whole run, not only those of this step.
	operations []*operation
}

func (v *stepChecker) checkAll() {
	v.row.Took = v.step.To - v.step.From
	v.checkRequests()
	v.checkExecutions()
	v.checkEvents()
	v.checkTerms()
	for _, service := range services {
		v.checkJob(service)
	}
}

func (v *stepChecker) inStep(at time.Duration) bool { return v.step.From < at && at <= v.step.To }

func (v *stepChecker) all(match func(*operation) bool) []*operation {
	return slices.DeleteFunc(slices.Clone(v.operations), func(o *operation) bool { return !match(o) })
}

// requests returns the requests of the step, without those whose own caller has left.
func (v *stepChecker) requests() []*operation {
	return v.all(func(o *operation) bool { return o.isRequest() && v.inStep(o.life.To) && !o.Abandoned })
}

func (v *stepChecker) checkRequests() {
	unexcused := map[string][]*operation{}
	for _, request := range v.requests() {
		v.row.Calls++
		if request.succeeded() {
			v.checkSuccess(request)
			continue
		}
		if endedAsDeclared(request) && (v.exceptions.deadline != 0 || v.exceptions.overlapsFault(v.step)) {
			continue
		}
		v.row.Failed++
		if v.exceptions.allowsFailure(request, v.operations) {
			v.row.Excused++
			continue
		}
		cause := fmt.Sprintf("%s with %s (not executed: %t)", request.URI, request.Error, request.NotExecuted)
		unexcused[cause] = append(unexcused[cause], request)
	}
	for _, cause := range slices.Sorted(maps.Keys(unexcused)) {
		first := unexcused[cause][0]
		v.row.violatef("%d failed: %s; the first is the %v: %s", len(unexcused[cause]), cause, first, first.Text)
	}
	if limit := v.exceptions.wait; v.timed && limit != 0 && v.row.LongestWait > limit+slack {
		v.row.violatef("a call waited %.1f s, and the documented take-over needs %v", v.row.LongestWait.Seconds(), limit)
	}
}

func (v *stepChecker) checkSuccess(request *operation) {
	if request.Kind != kindStream && request.URI != uriReport {
		v.row.LongestWait = max(v.row.LongestWait, request.duration())
	}
	if request.URI == uriCatalog && request.Parts != catalogPages {
		v.row.violatef("the %v has %d of %d parts", request, request.Parts, catalogPages)
	}
}

// checkExecutions checks that a non-idempotent call runs at most once, and that a call reported as not executed never runs.
func (v *stepChecker) checkExecutions() {
	executions := map[string]int{}
	for _, handler := range v.all(func(o *operation) bool { return o.Kind == kindHandler }) {
		executions[handler.Call]++
	}
	for _, request := range v.requests() {
		n := executions[request.ID]
		if request.NotExecuted && n > 0 {
			v.row.violatef("the %v is reported as not executed, and a handler got it", request)
		}
		if !request.Idempotent && n > 1 {
			v.row.violatef("the %v was executed %d times", request, n)
		}
	}
}

// delivery identifies the arrival of one event at one subscriber.
type delivery struct{ subscriber, topic, subject string }

// deliveries returns how often each event has arrived.
func deliveries(operations []*operation) map[delivery]int {
	counts := map[delivery]int{}
	for _, o := range operations {
		if o.Kind == kindEvent {
			counts[delivery{o.by, o.URI, o.Subject}]++
		}
	}
	return counts
}

// missingEvents returns the events that a router has accepted in the step, and that a subscriber lacks.
func (v *stepChecker) missingEvents() (missing []delivery, unexcused int) {
	arrived := deliveries(v.operations)
	subscribers := v.all(func(o *operation) bool { return o.Kind == kindReady })
	for _, publication := range v.requests() {
		if publication.Kind != kindPublication || !publication.succeeded() {
			continue
		}
		for _, subscriber := range subscribers {
			event := delivery{subscriber.by, publication.URI, publication.Subject}
			if subscriber.by == publication.by || arrived[event] > 0 {
				continue
			}
			missing = append(missing, event)
			if !v.mayLose(publication, subscriber.by) {
				unexcused++
			}
		}
	}
	return missing, unexcused
}

// mayLose reports whether an event was published as a router died, and the subscriber has been told of a gap since.
func (v *stepChecker) mayLose(publication *operation, subscriber string) bool {
	lost := slices.ContainsFunc(v.exceptions.faults, func(f *fault) bool { return f.router && f.during.Widen(slack).Overlaps(publication.life) })
	return lost && slices.ContainsFunc(v.operations, func(o *operation) bool {
		return o.Kind == kindGap && o.by == subscriber && o.life.From > publication.life.From
	})
}

func (v *stepChecker) checkEvents() {
	missing, unexcused := v.missingEvents()
	v.row.LostEvents = len(missing)
	if unexcused > 0 {
		v.row.violatef("%d events are lost; the first is %v", unexcused, missing[0])
	}
	arrived := deliveries(v.operations)
	refused := map[delivery]bool{}
	for _, publication := range v.all(func(o *operation) bool { return o.Kind == kindPublication && o.NotExecuted }) {
		refused[delivery{topic: publication.URI, subject: publication.Subject}] = true
	}
	for _, event := range v.all(func(o *operation) bool { return o.Kind == kindEvent && v.inStep(o.life.To) }) {
		key := delivery{event.by, event.URI, event.Subject}
		if n := arrived[key]; n > 1 {
			v.row.violatef("%s got the event %s %s %d times", event.by, event.URI, event.Subject, n)
			delete(arrived, key)
		}
		if refused[delivery{topic: event.URI, subject: event.Subject}] {
			v.row.violatef("%s got the event %s %s, which is reported as not published", event.by, event.URI, event.Subject)
		}
	}
}

// checkTerms checks that work in different lease terms never overlaps (promise P8). It covers both jobs and the handlers of
// the orders service. The calls of a pool have no term.
func (v *stepChecker) checkTerms() {
	work := v.all(func(o *operation) bool { return o.Kind == kindJob || o.Kind == kindHandler && o.service() == orders })
	slices.SortStableFunc(work, func(a, b *operation) int { return cmp.Compare(a.life.From, b.life.From) })
	var current *operation
	reported := map[string]bool{}
	// mayOutlast marks the handlers that may run past their term. The routers have already ended an abandoned call, whose
	// caller's error is checked instead. The report procedure sets duringHandover: Overlap.
	mayOutlast := map[*judge.Work]bool{}
	fence := judge.Fence{
		FinishWithin: finishWithin,
		CutOff: func(call *judge.Work) bool {
			return mayOutlast[call] || slices.ContainsFunc(v.exceptions.faults, func(f *fault) bool { return f.router && f.during.Overlaps(call.Life) })
		},
		Report: func(violation judge.Violation) {
			if v.inStep(current.life.From) && !reported[violation.Rule] {
				reported[violation.Rule] = true
				v.row.violatef("%v", violation)
			}
		},
	}
	for _, current = range work {
		w := &judge.Work{Procedure: current.service(), Callee: current.by, Term: current.Term, Job: current.Kind == kindJob, Life: current.life}
		mayOutlast[w] = current.Abandoned || current.URI == uriReport
		fence.Begin(w)
	}
}

func (v *stepChecker) checkJob(service string) {
	runs := v.all(func(o *operation) bool { return o.Kind == kindJob && o.service() == service && o.life.Overlaps(v.step) })
	slices.SortFunc(runs, func(a, b *operation) int { return cmp.Compare(a.life.From, b.life.From) })
	runs = append(runs, &operation{life: judge.Since(v.step.To)})
	var longest time.Duration
	covered := v.step.From
	for _, run := range runs {
		if run.life.From > covered {
			v.row.WithoutJob += run.life.From - covered
			longest = max(longest, run.life.From-covered)
		}
		covered = max(covered, run.life.To)
	}
	limit, mayPause := v.exceptions.jobPause[service]
	switch {
	case !mayPause && longest > 0:
		v.row.violatef("the job of %s stopped for %.3f s, and nothing in this step concerns it", service, longest.Seconds())
	case v.timed && longest-slack > limit:
		v.row.violatef("the job of %s ran nowhere for %.1f s, and may rest for %v", service, longest.Seconds(), limit)
	}
}
