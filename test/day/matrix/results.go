package matrix

// Key names a trial. Subject is the previous release, or the settings with which this source has run.
type Key struct {
	Subject string
	Cell    Cell
	Seed    uint64
}

// Results holds the measurements of each trial.
type Results map[Key]Figures

// Sum returns the sums of a cell over seeds, and whether each seed has a result.
func (r Results) Sum(subject string, c Cell, seeds []uint64) (Figures, bool) {
	var sum Figures
	for _, seed := range seeds {
		sum = sum.plus(r[Key{Subject: subject, Cell: c, Seed: seed}])
	}
	return sum, sum.Trials == len(seeds)
}
