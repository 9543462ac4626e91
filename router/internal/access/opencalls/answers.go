package opencalls

import "time"

// AnswerStats records when an authenticator or authorizer last answered, and how many calls it has missed since.
type AnswerStats struct {
	// Last is the time of the last answer, or zero.
	Last time.Time
	// Missed counts the calls since the last answer that got no answer, or were not made because the procedure was not
	// answering. The first and the last of them ended at FirstMissed and LastMissed.
	Missed                  uint64
	FirstMissed, LastMissed time.Time
}

func (a *AnswerStats) recordMiss(now time.Time) {
	if a.Missed == 0 {
		a.FirstMissed = now
	}
	a.Missed++
	a.LastMissed = now
}

// Answers returns when procedure last answered, and the calls that it has missed since. The data may be dropped a minute
// after the procedure's last call.
func (l *Limits) Answers(realm, procedure string) AnswerStats {
	l.mu.Lock()
	defer l.mu.Unlock()
	p := l.byName[procedureKey{realm, procedure}]
	if p == nil {
		return AnswerStats{}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.answers
}
