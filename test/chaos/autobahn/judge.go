package autobahn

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
	latest := map[string]Call{}
	for _, c := range calls {
		switch last := latest[c.URI]; {
		case c.Term > last.Term:
			latest[c.URI] = c
			terms++
		case c.Term == 0, c.Term < last.Term, c.Callee != last.Callee:
			wrong = append(wrong, c)
		}
	}
	return terms, wrong
}
