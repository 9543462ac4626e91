package day

import (
	"fmt"
	"slices"
	"time"
)

// countedLate is how long after its end a call can still be added to an incident, because a problem includes the failures of the last
// minute.
const countedLate = 70 * time.Second

// tally is the number of failed calls that `wamp events` showed at one time. It is the baseline for the next comparison.
type tally struct {
	at time.Duration
	// failed is the sum of the failed calls of all incidents.
	failed int
	// pending is the number of earlier failed calls that the routers may not have counted yet.
	pending int
}

// checkCount checks that the failed calls which `wamp events` has added since d.tally match those that the clients observed
// up to until.
func (d *driver) checkCount(r *reports, until time.Duration) error {
	least, _ := d.failuresBetween(d.tally.at, until)
	if counted, most := r.failedCalls()-d.tally.failed, d.mostFailures(r); counted < least || counted > most {
		return fmt.Errorf("wamp events counts %d failed calls, want %d to %d according to the clients", counted, least, most)
	}
	return nil
}

// mostFailures returns the most failed calls that r may show in addition to d.tally.
func (d *driver) mostFailures(r *reports) int {
	_, most := d.failuresBetween(d.tally.at, r.at)
	return most + d.tally.pending
}

// setTally stores the number of failed calls in r as the baseline for the next checkCount. Set compared if checkCount has
// already checked r, which narrows the allowance for failures that the routers count late.
func (d *driver) setTally(r *reports, compared bool) {
	_, pending := d.failuresBetween(r.at-countedLate, r.at)
	if compared {
		pending = min(pending, max(0, d.tally.failed+d.mostFailures(r)-r.failedCalls()))
	}
	d.tally = tally{at: r.at, failed: r.failedCalls(), pending: pending}
}

// retally resets the baseline of failed calls after a period that was not checked, such as an aborted scenario.
func (d *driver) retally() {
	if r := d.expectReports(func(*reports) error { return nil }); r != nil {
		d.setTally(r, false)
	}
}

// failuresBetween returns the lowest and the highest number of failed calls that the routers may report for a period.
func (d *driver) failuresBetween(from, to time.Duration) (least, most int) {
	calls := d.journal.find(func(o *operation) bool { return o.Kind == kindCall || o.Kind == kindStream })
	for _, call := range calls {
		if call.life.To <= from || call.life.From > to {
			continue
		}
		// The routers count a failure each time a call's hold expires, even if the client retries and the call is still open.
		if d.exceptions.isAbsent(call) {
			most += repeatsBetween(call, from, to)
		}
		if call.life.To > to {
			continue
		}
		failed := call.Error != "" && !endedAsDeclared(call)
		// A mistyped URI and a single large result are no incidents. An incident counts the calls of its own service,
		// and not those of other services that pass the failure on.
		passedOn := failed && slices.ContainsFunc(calls, func(o *operation) bool { return isNested(o, call) && !o.succeeded() })
		if failed && call.URI != uriMistyped && call.URI != uriDump && !passedOn {
			least++
		}
		// Routers also count a call whose caller has left, and a lost attempt that the package has repeated.
		if failed || call.Abandoned || call.Idempotent && d.exceptions.killedDuring(call.life) {
			most++
		}
	}
	return least, most
}

// repeatsBetween returns how often a call's hold expired between from and to, and the client retried the call.
func repeatsBetween(call *operation, from, to time.Duration) int {
	repeats := 0
	for end := call.life.From + longestPause; end <= to && end < call.life.To; end += longestPause {
		if end > from && (call.Error == "" || call.life.To-end > slack) {
			repeats++
		}
	}
	return repeats
}

func (r *reports) failedCalls() int {
	sum := 0
	for _, i := range r.events.Items {
		sum += i.Callers.Failed
	}
	return sum
}
