package autobahn

import "github.com/wamp-operator/wamp-operator/internal/testing/judge"

// Overlaps returns the calls that began while another callee executed one. calls are in the order of their start.
func Overlaps(calls []Call) (overlaps []Call) {
	busyUntil := map[int]int64{}
	for _, c := range calls {
		for callee, end := range busyUntil {
			if callee != c.Callee && end > c.Start {
				overlaps = append(overlaps, c)
				break
			}
		}
		busyUntil[c.Callee] = max(busyUntil[c.Callee], c.End)
	}
	return overlaps
}

// Terms returns the number of terms, and the calls that were delivered without a term, after a larger one of
// their procedure, or in the term of another callee. calls are in the order of their start.
func Terms(calls []Call) (terms int, wrong []Call) {
	var seen judge.Terms[int]
	for _, c := range calls {
		if seen.Observe(c.URI, judge.Activation[int]{Callee: c.Callee, Term: c.Term}) != nil {
			wrong = append(wrong, c)
		}
	}
	return seen.Count, wrong
}
