package opencalls

import (
	"strconv"
	"testing"
)

func TestQueueKeepsFewRequestsThatHaveLeft(t *testing.T) {
	var q queue
	stays := newRequest(&Call{Subject: "stays"})
	q.push(stays)
	for i := range 3 * maxSubjects {
		r := newRequest(&Call{Group: strconv.Itoa(i % 100), Subject: strconv.Itoa(i)})
		q.push(r)
		q.unanswered.add(r.subject)
		q.remove(r)
	}
	if subjects := len(q.unanswered.newer) + len(q.unanswered.older); subjects > 2*maxSubjects {
		t.Errorf("%d subjects are remembered, want at most %d", subjects, 2*maxSubjects)
	}
	kept := q.firstAttempts.Remove(func(r *request) bool { return r != stays })
	if len(kept) > compactionThreshold || q.len() != 1 || q.pop() != stays {
		t.Errorf("%d removed requests are kept and %d wait, want at most compactionThreshold and 1", len(kept), q.len())
	}
}
