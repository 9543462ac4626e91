package dealer

// Ended returns how many calls ended in each way, and how many took longer than the target. It is much cheaper
// than Counts.
func (f *Figures) Ended() (byOutcome [outcomes]uint64, late uint64) {
	for i := range f.shards {
		s := f.shards[i].Load()
		if s == nil {
			continue
		}
		for how := range s.outcomes {
			byOutcome[how] += s.outcomes[how].Load()
		}
		late += s.late.Load()
	}
	return byOutcome, late
}
