package day

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
)

// These constants repeat the defaults and time limits in docs/failover.md and docs/upgrade.md.
const (
	finishWithin = 20 * time.Second
	drainTimeout = 20 * time.Second
	// longestPause is the longest time for which a handover may pause calls. It equals the default of spec.hold.
	longestPause = 10 * time.Second
	// declaredPause is how long a handover may interrupt the job of the orders service, which sets duringHandover on its long calls.
	declaredPause = 2 * time.Second
	// callTimeout is the client packages' default call timeout.
	callTimeout = 30 * time.Second
	// leaseTakeOver is how long a standby waits for the lease of a lost instance.
	leaseTakeOver = 5500 * time.Millisecond
	// routerTakeOver is the extra takeover time when an exclusive service loses its instance together with its router.
	routerTakeOver = 2 * time.Second
	// gracePeriod is how long an instance may take to exit after SIGTERM. It equals the default of Kubernetes.
	gracePeriod = 30 * time.Second
	// slack is added to each of these limits, to allow for the shop's own work, polling and reconnects.
	slack = 1500 * time.Millisecond
)

// absence is a period in which no instance serves the procedures below a prefix. Calls to them may fail as not executed.
type absence struct {
	prefix string
	during judge.Span
}

// fault is an injected failure. The requests that it hits may fail in any way.
type fault struct {
	during judge.Span
	// hits reports whether the fault may fail a given request that was open while the fault lasted.
	hits func(*operation) bool
	// kill is true if a process was killed. The client packages then retry its idempotent calls.
	kill bool
	// router is true if a router was lost. Its last events may be lost too, provided that subscribers get a gap notice.
	router bool
}

// exceptions lists the failures and delays that the checks allow. Each step adds those that its action may cause.
type exceptions struct {
	// absences and faults accumulate over the whole run. A step ends an entry by setting the end of its span.
	absences []*absence
	faults   []*fault

	// The following fields are reset for each step.

	// jobPause is the longest allowed interruption of each service's job. A job without an entry must never stop.
	jobPause map[string]time.Duration
	// wait is the documented time of a take-over, or 0. No short call may take longer.
	wait time.Duration
	// deadline is the earliest time at which finishWithin or drainTimeout can run out. It is 0 in a step without a handover.
	deadline time.Duration
}

func (e *exceptions) beginStep() {
	e.jobPause = map[string]time.Duration{}
	e.wait = 0
	e.deadline = 0
}

func (e *exceptions) allowJobPause(service string, pause time.Duration) {
	e.jobPause[service] = max(e.jobPause[service], pause)
}

// allowDeadline records that a planned handover or a router's stop begins now, so that streams may be cut off at its deadline.
func (e *exceptions) allowDeadline(now time.Duration) {
	if e.deadline == 0 {
		e.deadline = now + min(finishWithin, drainTimeout) - slack
	}
}

func (e *exceptions) addAbsence(prefix string, now time.Duration) *absence {
	a := &absence{prefix: prefix, during: judge.Since(now)}
	e.absences = append(e.absences, a)
	return a
}

func (e *exceptions) addFault(now time.Duration, hits func(*operation) bool) *fault {
	f := &fault{during: judge.Since(now), hits: hits}
	e.faults = append(e.faults, f)
	return f
}

// overlapsFault reports whether any fault or absence overlaps span.
func (e *exceptions) overlapsFault(span judge.Span) bool {
	return slices.ContainsFunc(e.faults, func(f *fault) bool { return f.during.Overlaps(span) }) ||
		slices.ContainsFunc(e.absences, func(a *absence) bool { return a.during.Overlaps(span) })
}

func (e *exceptions) killedDuring(span judge.Span) bool {
	return slices.ContainsFunc(e.faults, func(f *fault) bool { return f.kill && f.during.Overlaps(span) })
}

const (
	errTimeout  = "wamp.error.timeout"
	errCanceled = "wamp.error.canceled"
	errRuntime  = "wamp.error.runtime_error"
)

var namesDeadline = regexp.MustCompile(`finishWithin|drainTimeout`)

// endedAsDeclared reports whether a handover has ended the endless stream, as the shop's manifest asks. That is no failure.
func endedAsDeclared(o *operation) bool {
	return o.URI == uriWatch && o.Error == errCanceled && !o.NotExecuted && strings.Contains(o.Text, "duringHandover")
}

// allowsFailure reports whether the failure of a request is allowed. operations holds all operations of the run.
func (e *exceptions) allowsFailure(failed *operation, operations []*operation) bool {
	switch {
	case e.isHit(failed), e.failedWithNestedCall(failed, operations):
		return true
	case failed.URI == uriWatch && e.deadline != 0 && failed.life.To >= e.deadline && namesDeadline.MatchString(failed.Text):
		return true
	case e.isAbsent(failed):
		return failed.NotExecuted || cameBackTooLate(failed, operations) || e.lacksNestedCall(failed, operations)
	}
	return e.lacksNestedCall(failed, operations)
}

// isHit reports whether a fault of the step may fail the request.
func (e *exceptions) isHit(request *operation) bool {
	return slices.ContainsFunc(e.faults, func(f *fault) bool { return f.during.Overlaps(request.life) && f.hits(request) })
}

// failedWithNestedCall reports whether a handler has failed after a fault had failed one of its own calls.
func (e *exceptions) failedWithNestedCall(outer *operation, operations []*operation) bool {
	return outer.Error == errRuntime && slices.ContainsFunc(operations, func(o *operation) bool {
		return o.Kind == kindCall && isNested(o, outer) && o.Error != "" && e.isHit(o)
	})
}

// cameBackTooLate reports whether a call has timed out because its procedure came back just before the timeout. The call was delivered,
// so its error cannot report it as not executed.
func cameBackTooLate(call *operation, operations []*operation) bool {
	var first *operation
	for _, o := range operations {
		late := o.life.From > call.life.From+slack && o.life.From < call.life.To+slack
		if o.Kind == kindHandler && o.URI == call.URI && late && (first == nil || o.life.From < first.life.From) {
			first = o
		}
	}
	return call.Error == errTimeout && first != nil && first.life.From > call.life.From+call.duration()/2
}

// lacksNestedCall reports whether an order was executed in part, because a nested call found no instance in time. The nested
// call is checked separately.
func (e *exceptions) lacksNestedCall(outer *operation, operations []*operation) bool {
	return slices.ContainsFunc(operations, func(o *operation) bool {
		if o.Kind != kindCall || !isNested(o, outer) || !e.isAbsent(o) {
			return false
		}
		return !o.succeeded() || outer.Error == errTimeout && o.duration() > outer.duration()/2
	})
}

func (e *exceptions) isAbsent(call *operation) bool {
	return slices.ContainsFunc(e.absences, func(a *absence) bool {
		return strings.HasPrefix(call.URI, a.prefix) && a.during.Overlaps(call.life)
	})
}

// orderCalls is the chain of nested calls that placing an order makes, from the outermost to the innermost.
var orderCalls = []string{uriPlace, uriReserve, uriGet}

func isNested(inner, outer *operation) bool {
	depth := slices.Index(orderCalls, outer.URI)
	return depth >= 0 && slices.Index(orderCalls, inner.URI) > depth && inner.Subject == outer.Subject
}

// hitsNothing is the hits function of a fault that must fail no request. `wamp status` may still report such a fault.
func hitsNothing(*operation) bool { return false }

// dependsOn returns a function that reports whether a request needs an answer from a service.
func dependsOn(service string) func(*operation) bool {
	return func(o *operation) bool {
		return strings.HasPrefix(o.URI, "com.shop."+service+".") || o.URI == uriPlace || o.URI == uriReserve
	}
}

// lostWith returns a function that reports whether a request can fail because an instance of a service has died.
func lostWith(service string) func(*operation) bool {
	depends := dependsOn(service)
	return func(o *operation) bool { return depends(o) && !o.Idempotent }
}
