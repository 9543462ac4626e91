package dealer

// Ended returns the number of calls with each outcome, and the number that exceeded the latency target. It is much cheaper
// than Counts.
func (f *Figures) Ended() (byOutcome [outcomes]uint64, late uint64) {
	for i := range f.shards {
		s := f.shards[i].Load()
		if s == nil {
			continue
		}
		for outcome := range s.outcomes {
			byOutcome[outcome] += s.outcomes[outcome].Load()
		}
		late += s.overLatencyTarget.Load()
	}
	return byOutcome, late
}
