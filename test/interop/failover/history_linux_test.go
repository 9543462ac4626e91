package failover

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"
)

// round is one call of a procedure by each caller, all made at the same moment.
type round struct {
	sent time.Time
	// open is the number of calls without an answer.
	open int
	// answered is the time of the last answer, and callee the number in it.
	answered time.Time
	callee   uint64
	// failure is the first error.
	failure error
}

// problem returns nil if each call has had a result within prompt.
func (r round) problem(prompt time.Duration) error {
	switch {
	case r.failure != nil:
		return r.failure
	case r.open > 0:
		return errors.New("no answer")
	case r.answered.Sub(r.sent) > prompt:
		return fmt.Errorf("an answer after %v", r.answered.Sub(r.sent).Round(time.Millisecond))
	}
	return nil
}

// history has the rounds of one procedure. It may be used from any goroutine.
type history struct {
	mu     sync.Mutex
	rounds []round
}

// begin adds a round, and returns its number.
func (h *history) begin(now time.Time, calls int) int {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.rounds = append(h.rounds, round{sent: now, open: calls})
	return len(h.rounds) - 1
}

func (h *history) answer(number int, now time.Time, callee uint64, failure error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	r := &h.rounds[number]
	r.open--
	r.answered = now
	r.callee = callee
	r.failure = cmp.Or(r.failure, failure)
}

// answered reports whether all calls of some round have had a result.
func (h *history) answered() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.ContainsFunc(h.rounds, func(r round) bool { return r.open == 0 && r.failure == nil })
}

// recovery is the end of an outage.
type recovery struct {
	// round is the first of the rounds that were all answered in time. It is zero if the outage has not ended.
	round round
	// problem is that of the round before. It is nil if there was no outage.
	problem error
}

// recovery returns the end of the last outage that began in the rounds sent between from and to. An outage that lasts beyond to is
// followed up to its end. Rounds that were sent less than prompt before now are ignored, since they may yet be answered in time.
func (h *history) recovery(from, to, now time.Time, prompt time.Duration) recovery {
	h.mu.Lock()
	defer h.mu.Unlock()
	var found recovery
	for _, r := range h.rounds {
		if r.sent.Before(from) {
			continue
		}
		recovered := !found.round.sent.IsZero()
		if now.Sub(r.sent) < prompt || recovered && r.sent.After(to) {
			break
		}
		if problem := r.problem(prompt); problem != nil {
			found = recovery{problem: problem}
		} else if !recovered {
			found.round = r
		}
	}
	return found
}

func TestRecoveryIsTheEndOfTheLastOutage(t *testing.T) {
	// A round is sent in each second. It gets a result (.), an error (x), a late result (s) or no answer (?).
	for _, c := range []struct {
		name, rounds   string
		from, to, want int
	}{
		{"no outage", "....", 1, 9, 1},
		{"outage before the fault", "x...", 1, 9, 1},
		{"errors", ".xx..", 1, 9, 3},
		{"late results", ".ss..", 1, 9, 3},
		{"open calls", ".??..", 1, 9, 3},
		{"relapse", ".x..x..", 1, 9, 5},
		{"outage beyond the next fault", ".xxx..", 1, 2, 4},
		{"outage of the next fault", ".x..x.", 1, 3, 2},
		{"no end", ".x..x", 1, 9, -1},
	} {
		t.Run(c.name, func(t *testing.T) {
			at := func(second int) time.Time { return time.Unix(int64(second), 0) }
			var h history
			for i, kind := range c.rounds {
				number := h.begin(at(i), 2)
				h.answer(number, at(i), 0, nil)
				switch kind {
				case '.':
					h.answer(number, at(i), 0, nil)
				case 'x':
					h.answer(number, at(i), 0, errors.New("refused"))
				case 's':
					h.answer(number, at(i+2), 0, nil)
				}
			}
			now := at(len(c.rounds))
			h.begin(now, 2)
			var want time.Time
			if c.want >= 0 {
				want = at(c.want)
			}
			if got := h.recovery(at(c.from), at(c.to), now, time.Second).round.sent; !got.Equal(want) {
				t.Errorf("recovered with the round of second %d, want %d", got.Unix(), c.want)
			}
		})
	}
}
