package day

import (
	"fmt"
	"slices"
	"time"
)

// countedLate is how long after its end a call can still be added to an incident, because a problem includes the failures of the last
// minute.
const countedLate = 70 * time.Second

// tally is the count of failed calls in one reading of `wamp events`. The next comparison begins there.
type tally struct {
	at time.Duration
	// failed is the sum of the failed calls of all incidents.
	failed int
	// pending is how many calls that ended before at may still be counted.
	pending int
}

// checkCount checks that the incidents have each call that failed between the tally and a time, and no call that did not.
func (d *day) checkCount(r *reports, until time.Duration) error {
	least, _ := d.failuresBetween(d.tally.at, until)
	if counted, most := r.failedCalls()-d.tally.failed, d.mostFailures(r); counted < least || counted > most {
		return fmt.Errorf("events counts %d failed calls, and the clients allow for %d to %d", counted, least, most)
	}
	return nil
}

// mostFailures returns by how much the count of a reading may exceed the tally.
func (d *day) mostFailures(r *reports) int {
	_, most := d.failuresBetween(d.tally.at, r.at)
	return most + d.tally.pending
}

// setTally makes a reading the tally. compared reports that its count was compared with the previous tally.
func (d *day) setTally(r *reports, compared bool) {
	_, pending := d.failuresBetween(r.at-countedLate, r.at)
	if compared {
		pending = min(pending, max(0, d.tally.failed+d.mostFailures(r)-r.failedCalls()))
	}
	d.tally = tally{at: r.at, failed: r.failedCalls(), pending: pending}
}

// retally forgets the calls so far, after a time in which nothing was judged.
func (d *day) retally() {
	if r := d.expectReports(func(*reports) error { return nil }); r != nil {
		d.setTally(r, false)
	}
}

// failuresBetween returns how many of the calls that ended between two times the incidents must count, and may count.
func (d *day) failuresBetween(from, to time.Duration) (least, most int) {
	calls := d.journal.find(func(o *operation) bool { return o.Kind == kindCall || o.Kind == kindStream })
	for _, call := range calls {
		if call.life.To <= from || call.life.From > to {
			continue
		}
		// Routers count each attempt that the package has repeated after a whole hold. Such a call may still be open.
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

// repeatsBetween returns how often the hold of a call has run out between two times, with the call going on.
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
