package cluster

import "time"

// spell is an uninterrupted period during which something holds.
type spell struct {
	// since is its beginning. It is zero while the thing does not hold.
	since time.Time
}

func (p *spell) reset() { p.since = time.Time{} }

// hasLasted records whether something holds in this pass, and reports whether it has held for at least d. It requests
// a pass for the moment at which that becomes true.
func (s *scope) hasLasted(p *spell, holds bool, d time.Duration) bool {
	if !holds {
		p.reset()
		return false
	}
	if p.since.IsZero() {
		p.since = s.now
	}
	remaining := d - s.now.Sub(p.since)
	if remaining > 0 {
		s.requeueAfter(remaining)
	}
	return remaining <= 0
}
