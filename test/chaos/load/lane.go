package load

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/internal/testing/judge/history"
	"github.com/wamp-operator/wamp-operator/router/client"
)

const (
	// bound is how long a call may be unanswered while its caller is connected.
	bound = 30 * time.Second
	// afterError is how long a lane backs off after an error, as a well-behaved client does.
	afterError = 5 * time.Millisecond
)

// lane is one roundrobin procedure whose only caller makes one call at a time, so that the order of its callees can be
// checked.
type lane struct {
	w          *World
	id         int
	uri        string
	caller     *caller
	idempotent bool
	pace       time.Duration // interval between two calls
	// replica is the caller's replica at the time of the last answer. Only the goroutine that ends a call uses this
	// field.
	replica string

	mu          sync.Mutex
	judge       judge.Rotation
	finished    bool
	records     laneRecords
	latest      [96]history.Op // ring buffer of the last operations passed to the judge
	recordedOps int
	evidence    []history.Op // the operations that led to the first violation
	number      uint64       // number of the most recent call
	start       int64        // start time of the most recent call
	open        bool         // the most recent call has not ended
	late        bool         // the most recent call was counted as unanswered
	timer       *time.Timer
}

// LaneURI returns the URI of the procedure of lane i.
func LaneURI(i int) string { return fmt.Sprintf("chaos.lane.n%d", i) }

func (l *lane) add(op history.Op) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.finished {
		l.addLocked(op)
	}
}

// addLocked passes an operation to the judge, and saves the operations that led to the first violation.
func (l *lane) addLocked(op history.Op) {
	l.judge.Add(op)
	l.records.add(op)
	l.latest[l.recordedOps%len(l.latest)] = op
	l.recordedOps++
	if l.evidence == nil && l.judge.Faults().PassedOver > 0 {
		for i := max(0, l.recordedOps-len(l.latest)); i < l.recordedOps; i++ {
			l.evidence = append(l.evidence, l.latest[i%len(l.latest)])
		}
	}
}

func (l *lane) finish() judge.Faults {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.finished {
		l.finished = true
		l.judge.Finish()
	}
	return l.judge.Faults()
}

// next makes the next call, or repeats the open one. Only the goroutine that ended the previous call may call next.
func (l *lane) next() {
	if l.caller.stopped.Load() {
		return
	}
	l.caller.Go(context.Background(), l.answered, l.uri, l.id, l.prepare())
}

// prepare begins a new call unless one is still open, and returns the number of the open call.
func (l *lane) prepare() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.open {
		l.open = true
		l.number++
		l.start = l.w.now()
	}
	return l.number
}

func (l *lane) answered(result *client.Result, err error) {
	if errors.Is(err, client.ErrLost) && l.idempotent && !l.caller.stopped.Load() {
		l.w.Tally.resent.Add(1)
		l.next()
		return
	}
	callee := int64(0)
	if err == nil {
		err = result.Decode(&callee)
	}
	if replica := l.caller.replica(); replica != l.replica {
		l.replica = replica
		l.w.noteMove(l, replica)
	}
	l.end(callee, err)
	var refused *client.Error
	switch {
	case errors.Is(err, client.ErrClosed):
	case errors.As(err, &refused):
		l.after(max(l.pace, afterError))
	case l.pace > 0 && err == nil:
		l.after(l.pace)
	default:
		l.next()
	}
}

// end records the outcome of a call: a callee's answer, or an error.
func (l *lane) end(callee int64, err error) {
	t := &l.w.Tally
	l.mu.Lock()
	defer l.mu.Unlock()
	op := history.Op{Kind: history.Call, Start: l.start, End: l.w.now()}
	l.open = false
	if l.late { // check has already counted this call as unanswered.
		l.late = false
		return
	}
	t.calls.Add(1)
	if err != nil {
		t.lastFailure.Store(op.End)
	}
	var refused *client.Error
	switch {
	case err == nil:
		op.Callee = callee
		t.results.Add(1)
	case errors.As(err, &refused):
		op.Error = refused.URI
		failed := op
		failed.Procedure, failed.Replica = l.uri, l.caller.replica()
		t.fail(failed)
		if l.records.denied(op) {
			t.deny(failed)
		}
	default: // The call was lost with the caller's connection.
		t.lost.Add(1)
		op.End = history.Never
	}
	if op.End != history.Never {
		t.waited(op.End-op.Start, l.w.hadFault(l.caller.replica(), op.Start))
	}
	l.addLocked(op)
}

func (l *lane) after(d time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.timer == nil {
		l.timer = time.AfterFunc(d, l.next)
		return
	}
	l.timer.Reset(d)
}

// check counts the open call as unanswered if it has been open for longer than bound.
func (l *lane) check(now int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.open && !l.late && now-l.start > int64(bound) {
		l.late = true
		l.w.Tally.late.Add(1)
		l.w.Tally.calls.Add(1)
		l.addLocked(history.Op{Kind: history.Call, Start: l.start, End: history.Never})
	}
}

// isOpen reports whether a call is in flight that check has not yet counted as unanswered.
func (l *lane) isOpen() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.open && !l.late
}

// openSince reports whether the call in flight began before a time.
func (l *lane) openSince(t int64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.open && l.start < t
}

// deliver notes that a callee got a call.
func (l *lane) deliver(number uint64) {
	l.mu.Lock()
	again, wrong := l.records.deliver(number, l.idempotent)
	start := l.start
	l.mu.Unlock()
	switch {
	case wrong:
		l.w.Tally.twice.Add(1)
	case again:
		// The first delivery also advanced the rotation, so record it as an unanswered call. It gets the call's start, since
		// callees that have registered since then could not have had that turn.
		l.w.Tally.redelivered.Add(1)
		l.add(history.Op{Kind: history.Call, Start: start, End: history.Never})
	}
}
